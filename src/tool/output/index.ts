/** Public interface of output/, which prints the results of commands: tables, messages, charts and progress bars. */
export { chart } from './charts.ts';
export { charts } from './charts.ts';
export { isClosedPipe, Output, OutputClosed } from './output.ts';
export { ProgressBar, progressLine, type ProgressOptions } from './progress.ts';
export { NO_STYLE, styleFor, type Style } from './style.ts';
export { facts, table, type Column, type Fact } from './table.ts';
export { asText, printMessage, type MessageForm, type PrintedMessage } from './message.ts';
export { forTerminal, harmlessLine, ownSequence, streamForTerminal } from './terminal.ts';
