export const DEPENDENCIES = Symbol('ControllerDependencies');
export const CONFIGURATION = Symbol('SchedulerConfiguration');
