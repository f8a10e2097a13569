export { alignColumns, bytes, countOf } from './src/columns';
export { ChildExit, UserError, withInterruption } from './src/command-exit';
export { type OutputOptions, printJson, progressStdio, reserveStandardOutput } from './src/output';
export { ProgressLine } from './src/progress-line';
export { terminalText } from './src/terminal-text';
