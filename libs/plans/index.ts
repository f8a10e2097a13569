/** Shows, confirms and applies the plans of commands that can lose data or do other harm. See README.md. */
export { digestPlan } from './src/digest';
export { formatList } from './src/format-plan';
export { type Deletion, type Plan, type Refusal, refuse, unlessRefused } from './src/plan';
export { nameRisk, type Risk, RisksNotAcceptedError, selectUnaccepted } from './src/risk';
export {
  confirmRisks,
  NotConfirmedError,
  PlanChangedError,
  type PlanDialog,
  type PlanFlags,
  printDryRun,
  runPlan,
  willAsk,
} from './src/run-plan';
