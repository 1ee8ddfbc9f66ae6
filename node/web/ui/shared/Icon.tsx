const PATHS = {
  overview: "M2 2h5v6H2zM9 2h5v3H9zM9 7h5v7H9zM2 10h5v4H2z",
  machine: "M1.5 2.5h13v8.5h-13zM5 14h6M8 11v3",
  node: "M2 2.5h12V7H2zM2 9h12v4.5H2zM4.5 4.75h.5M4.5 11.25h.5",
  storage: "M2.5 4c0-2.7 11-2.7 11 0s-11 2.7-11 0v8c0 2.7 11 2.7 11 0V4M2.5 8c0 2.7 11 2.7 11 0",
  drbd: "M2 5.5h11l-3-3M14 10.5H3l3 3",
  network: "M6 1.5h4v4H6zM1.5 10.5h4v4h-4zM10.5 10.5h4v4h-4zM8 5.5V8M3.5 10.5V8h9v2.5",
  operations: "M1.5 8h3l2-5 3 10 2-5h3",
  clock: "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2M8 5v3l2 2",
  audit: "M3 1.5h10v13H3zM5.5 5h5M5.5 8h5M5.5 11h3",
  user: "M8 2a2.8 2.8 0 1 0 0 5.6A2.8 2.8 0 0 0 8 2M2.5 14c0-5.5 11-5.5 11 0",
  settings: "M2 4.5h12M2 11.5h12M6 2.5v4M10.5 9.5v4",
  terminal: "M1.5 2.5h13v11h-13zM4.5 6l2 2-2 2M8.5 10.5h3",
  search: "M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M10.5 10.5 14 14",
  plus: "M8 3v10M3 8h10",
  start: "M4.5 2.5v11l9-5.5z",
  power: "M8 1.5V8M4.7 4a5.5 5.5 0 1 0 6.6 0",
  migrate: "M2 8h11.5M9.5 4l4 4-4 4",
  upload: "M8 11V2.5M4.5 6 8 2.5 11.5 6M2.5 13.5h11",
  copy: "M5.5 5.5H14V14H5.5zM10.5 3V2H2v8.5h1",
  check: "M3 8.5 6.5 12 13 4.5",
  close: "M4 4l8 8M12 4l-8 8",
  warning: "M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.1",
  info: "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2M8 7.5V11M8 5.2v.1",
  shield: "M8 1.5l5.5 2v4c0 3.5-2.5 6-5.5 7-3-1-5.5-3.5-5.5-7v-4zM5.7 8l1.6 1.6 3-3.3",
  down: "M4 6l4 4 4-4",
  right: "M6 4l4 4-4 4",
  menu: "M2 4h12M2 8h12M2 12h12",
  more: "M3 8h.5M7.75 8h.5M12.5 8h.5",
  expand: "M2 6V2h4M10 2h4v4M14 10v4h-4M6 14H2v-4",
  window: "M7 3H2.5v10.5H13V9M9.5 2H14v4.5M14 2 7.5 8.5",
  keyboard: "M1.5 4h13v8.5h-13zM4 7h.5M7.75 7h.5M11.5 7h.5M5 10h6",
};

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }) {
  return <svg class="icon" viewBox="0 0 16 16" aria-hidden="true"><path d={PATHS[name]} /></svg>;
}
