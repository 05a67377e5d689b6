/** The functions with which a command declares its options and arguments. */
export {
  argument,
  bucketArgument,
  checkBucketName,
  checkName,
  checkSubject,
  manyArguments,
  manyNames,
  nameArgument,
  numberArgument,
  optional,
  subjectArgument,
} from './arguments.ts';
export {
  choice,
  flag,
  list,
  nonEmpty,
  pairs,
  text,
  toggle,
  withDefault,
  type Input,
  type Parameter,
  type Parameters,
} from './parameter.ts';
export { bytes, count, duration, integer, interval, lifetime, limit, parseInteger, time } from './quantities.ts';
