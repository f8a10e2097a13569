export { locateInWorktree } from '../state/worktrees';
