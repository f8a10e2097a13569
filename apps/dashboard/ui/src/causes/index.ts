export { ClusterCauses, ObjectCauses, OverviewCauses } from './causes';
export { OutageNotice } from './outage-notice';
export { hasOutage, useCauses } from './use-causes';
