/** Outlines on a grid of 16. */
const paths = {
  overview: 'M2 2h5v7H2zM9 2h5v4H9zM9 8h5v6H9zM2 11h5v3H2z',
  box: 'M8 1.5 14 5v6l-6 3.5L2 11V5zM2 5l6 3.5L14 5M8 8.5v6',
  layers: 'M8 2l6 3-6 3-6-3zM2 8l6 3 6-3M2 11l6 3 6-3',
  network: 'M8 2v4M3 14v-3h10v3M8 6v5M6 2h4v4H6zM1.5 14h3M11.5 14h3M6.5 14h3',
  settings: 'M2 4.500h6M12 4.500h2M2 11.500h2M8 11.500h6M10 2.500v4M6 9.500v4',
  disk: 'M2.5 4c0-1.1 2.5-2 5.5-2s5.5.9 5.5 2-2.5 2-5.5 2-5.5-.9-5.5-2v8c0 1.1 2.5 2 5.5 2s5.5-.9 5.5-2V4M2.5 8c0 1.1 2.5 2 5.5 2s5.5-.9 5.5-2',
  server: 'M2 2.500h12v4.500H2zM2 9h12v4.500H2zM4.5 4.750h.01M4.5 11.250h.01',
  logs: 'M3 2h10v12H3zM5.5 5h5M5.5 8h5M5.5 11h3',
  terminal: 'M1.5 2.500h13v11h-13zM4.5 6l2 2-2 2M8.5 10.500h3',
  history: 'M2.5 8a5.5 5.5 0 105.5-5.500c-2 0-3.600.9-4.600 2.300M3 2v3h3M8 5v3l2 1.5',
  search: 'M7 2.500a4.5 4.5 0 110 9 4.5 4.5 0 010-9zM10.5 10.500l3.5 3.5',
  menu: 'M2 4h12M2 8h12M2 12h12',
  plus: 'M8 3v10M3 8h10',
  close: 'M4 4l8 8M12 4l-8 8',
  check: 'M3 8.500l3.5 3.500L13 4.5',
  chevron: 'M4 6l4 4 4-4',
  'chevron-right': 'M6 4l4 4-4 4',
  'arrow-up': 'M8 13V3M4 7l4-4 4 4',
  warning: 'M8 2l6.5 11.500h-13zM8 6.500v3.500M8 11.750v.01',
  error: 'M8 1.500a6.5 6.5 0 110 13 6.5 6.5 0 010-13zM8 4.500v4M8 11v.01',
  info: 'M8 1.500a6.5 6.5 0 110 13 6.5 6.5 0 010-13zM8 7.500v4M8 5v.01',
  lock: 'M3.5 7h9v7h-9zM5.5 7V4.500a2.5 2.5 0 015 0V7',
  user: 'M8 2a2.75 2.75 0 110 5.500A2.75 2.75 0 018 2zM2.5 14c.5-3 2.5-4.5 5.5-4.500s5 1.5 5.5 4.5',
  external: 'M9 2.500h4.500V7M13.5 2.500L7.5 8.500M11.5 9v4.500h-9v-9H7',
  keyboard: 'M1.5 4h13v8h-13zM4 6.500h.01M6.7 6.500h.01M9.3 6.500h.01M12 6.500h.01M5 9.500h6',
  empty: 'M2 9l2-6h8l2 6v5H2zM2 9h3.500l1 2h3l1-2H14',
} as const;

export type IconName = keyof typeof paths;

/** Decoration only: what it means also stands in the text or label beside it. */
export function Icon({ name, size = 16 }: { name: IconName; size?: number }) {
  return (
    <svg className="icon" width={size} height={size} viewBox="0 0 16 16" aria-hidden="true" focusable="false">
      <path d={paths[name]} />
    </svg>
  );
}
