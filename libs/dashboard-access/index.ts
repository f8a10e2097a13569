export { startLocalDashboard } from './src/local-dashboard';
export { type DashboardState, startRemoteDashboard, withTunnel } from './src/remote-dashboard';
export { requestSignInLink } from './src/sign-in-link';
