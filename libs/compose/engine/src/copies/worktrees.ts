export { findWorktrees } from '../state/worktrees';
