export { Cell, shownText } from './cell';
export { useColumnTitle } from './column-titles';
export { layOutColumns } from './columns';
export { KindsPage } from './kinds-page';
export { ListPage } from './list-page';
export { TabLink } from './row-links';
export { useTable } from './unknown-pods';
