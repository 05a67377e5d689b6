/**
 * Generates kinds.json, which lists the fields of each kind of Kubernetes resource, and their types. They are taken
 * from the types of the packages kubernetes-models, @kubernetes-models/cert-manager and
 * @kubernetes-models/prometheus-operator, which are too large to be installed for each run of the tests. Usage: npm
 * install these in a directory, and give it as the argument.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as ts from 'typescript/sync';
import type { Shape } from '../schemas.ts';

const MODULES = [
  [
    'kubernetes-models/v1',
    ['ConfigMap', 'Namespace', 'PersistentVolumeClaim', 'Pod', 'Secret', 'Service', 'ServiceAccount'],
  ],
  [
    'kubernetes-models/admissionregistration.k8s.io/v1',
    ['ValidatingAdmissionPolicy', 'ValidatingAdmissionPolicyBinding'],
  ],
  ['kubernetes-models/apps/v1', ['Deployment', 'StatefulSet']],
  ['kubernetes-models/batch/v1', ['CronJob', 'Job']],
  ['kubernetes-models/networking.k8s.io/v1', ['Ingress', 'NetworkPolicy']],
  ['kubernetes-models/policy/v1', ['PodDisruptionBudget']],
  ['@kubernetes-models/cert-manager/cert-manager.io/v1', ['Certificate', 'Issuer']],
  ['@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1', ['PodMonitor', 'PrometheusRule']],
  ['kubernetes-models/rbac.authorization.k8s.io/v1', ['Role', 'RoleBinding']],
] as const;

const directory = resolve(process.argv[2] ?? '.');
const modules = join(directory, 'node_modules');
if (!existsSync(join(modules, 'kubernetes-models')))
  throw new Error(`kubernetes-models is not installed in ${directory}`);

const files = MODULES.flatMap(([path, kinds]) =>
  kinds.map((kind) => ({ kind, file: join(modules, path, `${kind}.d.ts`) })),
);
using compiler = new ts.API();
const program = compiler.createProgram(
  files.map(({ file }) => file),
  { strict: true, skipLibCheck: true, moduleResolution: ts.ModuleResolutionKind.Bundler, module: ts.ModuleKind.ESNext },
);
const checker = program.getProject().checker;

/** Members by name; `!` at the end of a name: it must be there. */
const types: Record<string, Record<string, Shape>> = {};
const names = new Map<ts.Type, string>();

function shapeOf(type: ts.Type): Shape {
  const plain = checker.getNonNullableType(type);
  if (plain.flags & (ts.TypeFlags.Any | ts.TypeFlags.Unknown)) return 'any';
  if (plain.flags & ts.TypeFlags.StringLiteral) return { oneOf: [(plain as ts.StringLiteralType).value] };
  if (plain.flags & ts.TypeFlags.StringLike) return 'text';
  if (plain.flags & ts.TypeFlags.NumberLike) return 'number';
  if (plain.flags & ts.TypeFlags.BooleanLike) return 'boolean';
  if (plain.isUnionType()) return unionOf(plain.getTypes().map(shapeOf));
  if (checker.isArrayType(plain)) return { listOf: shapeOf(checker.getTypeArguments(plain as ts.TypeReference)[0]!) };
  const index = checker.getIndexTypeOfType(plain, ts.IndexKind.String);
  if (index !== undefined) return { mapOf: shapeOf(index) };
  if (plain.getProperties().length === 0) return 'any';
  return { type: nameOf(plain) };
}

function unionOf(shapes: readonly Shape[]): Shape {
  const texts = shapes.flatMap((shape) => (typeof shape === 'object' && 'oneOf' in shape ? shape.oneOf : []));
  const others = [...new Set(shapes.filter((shape) => typeof shape === 'string' || !('oneOf' in shape)))];
  const all: Shape[] = texts.length > 0 ? [{ oneOf: texts }, ...others] : others;
  return all.length === 1 ? all[0]! : { either: all };
}

/** Notes the members of a type when it is met for the first time. */
function nameOf(type: ts.Type): string {
  const known = names.get(type);
  if (known !== undefined) return known;
  const given = type.getSymbol()!.name.replace(/^I(?=[A-Z])/, '');
  const name = given !== '__type' && types[given] === undefined ? given : `type${names.size}`;
  names.set(type, name);
  const members: Record<string, Shape> = {};
  types[name] = members;
  for (const member of type.getProperties()) {
    const isOptional = (member.flags & ts.SymbolFlags.Optional) !== 0;
    members[`${member.name}${isOptional ? '' : '!'}`] = shapeOf(checker.getTypeOfSymbol(member));
  }
  return name;
}

const kinds: Record<string, string> = {};
for (const { kind, file } of files) {
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!);
  const type = checker.getDeclaredTypeOfSymbol(exported.find(({ name }) => name === `I${kind}`)!);
  const name = nameOf(type);
  const { oneOf } = types[name]!['apiVersion!'] as { readonly oneOf: readonly string[] };
  kinds[`${oneOf[0]} ${kind}`] = name;
}
const lines = Object.entries(types).map(([name, members]) => `    ${JSON.stringify(name)}: ${JSON.stringify(members)}`);
const text = `{\n  "kinds": ${JSON.stringify(kinds)},\n  "types": {\n${lines.join(',\n')}\n  }\n}\n`;
writeFileSync(join(import.meta.dirname, 'kinds.json'), text);
