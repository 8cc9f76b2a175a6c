/** Line icons on a 20 by 20 grid. They are only decoration: a text always gives the same information. */

const RING = 'M10 2.5a7.5 7.5 0 1 0 0 15 7.5 7.5 0 0 0 0-15Z';

const PATHS = {
  overview: 'M2.5 10.5h3.5l2-6 4 11 2-5h3.5',
  brokers: 'M3 3.5h14v5H3ZM3 11.5h14v5H3ZM6 6h.01M6 14h.01',
  topics: 'M10 3 2.5 7 10 11l7.5-4ZM2.5 10.5l7.5 4 7.5-4M2.5 14l7.5 4 7.5-4',
  groups:
    'M7.5 3.5a2.8 2.8 0 1 0 0 5.6 2.8 2.8 0 0 0 0-5.6ZM2 16.5a5.5 4.8 0 0 1 11 0M13 4a2.7 2.7 0 0 1 0 5M15 12.2a5 5 0 0 1 3 4.3',
  producers: 'M17.5 2.5 2.5 8.5l6 3 3 6ZM17.5 2.5l-9 9',
  messages: 'M2.5 4.5h15v11h-15ZM2.5 5.5l7.5 5.5 7.5-5.5',
  deadLetters: 'M2.5 4h15v3.5h-15ZM4 7.5V16.5h12V7.5M8.2 10.2l3.6 3.6M11.8 10.2l-3.6 3.6',
  waiting: `${RING}M10 6v4.3l2.8 1.7`,
  settings: 'M3 5.5h7M14 5.5h3M3 14.5h3M10 14.5h7M12 3v5M8 12v5',
  users: 'M10 2.5 3.5 5v5c0 3.5 2.5 6 6.5 7.5 4-1.5 6.5-4 6.5-7.5V5ZM7.5 10l2 2 3.2-3.8',
  tenants: 'M3 3h5.5v5.5H3ZM11.5 3H17v5.5h-5.5ZM3 11.5h5.5V17H3ZM11.5 11.5H17V17h-5.5Z',
  audit: 'M4.5 2.5h11v15h-11ZM7.5 6.5h5M7.5 10h5M7.5 13.5h3',
  search: 'M9 3.5a5.5 5.5 0 1 0 0 11 5.5 5.5 0 0 0 0-11ZM13 13l4 4',
  ok: `${RING}M6.8 10.3l2.3 2.2 4.2-4.8`,
  critical: `${RING}M7.5 7.5l5 5M12.5 7.5l-5 5`,
  warning: 'M10 3 2 16.5h16ZM10 8v4M10 14.3h.01',
  info: `${RING}M10 9.3V14M10 6.5h.01`,
  copy: 'M7 7h10v10H7ZM13 7V3H3v10h4',
  check: 'M4 10.5l4 4 8-9',
  dark: 'M16.5 12A7 7 0 0 1 8 3.5a7 7 0 1 0 8.5 8.5Z',
  light:
    'M10 6.5a3.5 3.5 0 1 0 0 7 3.5 3.5 0 0 0 0-7ZM10 2v1.5M10 16.5V18M2 10h1.5M16.5 10H18M4.3 4.3l1.1 1.1M14.6 14.6l1.1 1.1M4.3 15.7l1.1-1.1M14.6 5.4l1.1-1.1',
  empty: 'M2.5 11.5 5 4h10l2.5 7.5V16h-15ZM2.5 11.5H7l1 2h4l1-2h4.5',
};

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 20 20" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
