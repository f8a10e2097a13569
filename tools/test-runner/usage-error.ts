/** A mistake on the command line, in a variable, in a suite's declaration or in the table of costs. */
export class UsageError extends Error {}
