// Icons of the page, drawn with lines on a grid of 24 by 24.
const paths = {
  back: 'M15 5l-7 7 7 7',
  search: 'M10.5 4a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13zM15.3 15.3L20 20',
  plus: 'M12 5v14M5 12h14',
  close: 'M6 6l12 12M18 6L6 18',
  send: 'M12 19V5M6 11l6-6 6 6',
  smile: 'M12 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17zM8.5 14c1.6 2.4 5.4 2.4 7 0M9 9.5v.4M15 9.5v.4',
  thread: 'M5 5h14v11h-8l-4 3.5V16H5zM9 9h6M9 12h4',
  link: 'M10 14l4-4M11 7.5l1.2-1.2a3.9 3.9 0 0 1 5.5 5.5L16.5 13M13 16.5l-1.2 1.2a3.9 3.9 0 0 1-5.5-5.5L7.5 11',
  unread: 'M13 6H4v13h15v-7M18.5 4a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5z',
  megaphone: 'M4 10v4h4l8 4.5v-13L8 10zM8 14l1 5.5M19.5 10v4',
  reply: 'M9.5 6L4.5 11l5 5M5 11h8.5c3.5 0 6 2 6 6.5',
  forward: 'M14.5 6l5 5-5 5M19 11h-8.5c-3.5 0-6 2-6 6.5',
  edit: 'M5 19l1-4L16 5l3 3L9 18l-4 1z',
  pin: 'M9 4h6l-1 6 3 3.5H7L10 10 9 4zM12 13.5V20',
  trash: 'M5 7h14M10 7V4.5h4V7M7 7l1 12.5h8L17 7',
  copy: 'M9 9h10v10H9zM15 9V5H5v10h4',
  people: 'M9 5a3.2 3.2 0 1 0 0 6.4A3.2 3.2 0 0 0 9 5zM3 19c0-3.4 2.7-5 6-5s6 1.6 6 5M15.5 5.3a3.2 3.2 0 0 1 0 5.8M17.5 14.4c2.2.6 3.5 2.1 3.5 4.6',
  lock: 'M6 11h12v9H6zM8.5 11V8a3.5 3.5 0 0 1 7 0v3',
  key: 'M8 12a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM11 13l9-9M17 7l3 3',
  down: 'M12 5v14M6 13l6 6 6-6',
  more: 'M6 12h.01M12 12h.01M18 12h.01',
  check: 'M5 12.5l4.5 4.5L19 7.5',
  checks: 'M2 12.5L6.5 17 15 7.5M11.5 16l1 1L21 7.5',
  clock: 'M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16zM12 8v4.5l3 1.5',
  alert: 'M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16zM12 8v5M12 16v.1',
  logOut: 'M14 5H6v14h8M10 12h10M17 9l3 3-3 3',
  bell: 'M6 17h12l-1.5-3v-4a4.5 4.5 0 0 0-9 0v4zM10 20h4',
  bellOff: 'M6 17h11M7.5 14v-4c0-.7.2-1.4.5-2M10 6a4.5 4.5 0 0 1 6.5 4v3M6 17l1.5-3M10 20h4M4 4l16 16',
  archive: 'M4 5h16v4H4zM5.5 9v10h13V9M10 13h4',
  hide: 'M9.5 6.4C14 5.2 18 7.5 21 12c-.8 1.2-1.6 2.2-2.6 3M15 17.5C10.5 19 6 16.5 3 12c1-1.5 2-2.6 3.2-3.6M10 10.5a2.5 2.5 0 0 0 3.5 3.5M4 4l16 16',
  block: 'M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16zM6.5 6.5l11 11',
  person: 'M12 4.5a3.5 3.5 0 1 0 0 7 3.5 3.5 0 0 0 0-7zM5 19.5c0-3.5 3-5 7-5s7 1.5 7 5',
  addPerson: 'M10 4.5a3.5 3.5 0 1 0 0 7 3.5 3.5 0 0 0 0-7zM3 19.5c0-3.5 3-5 7-5s7 1.5 7 5M19 8v6M16 11h6',
  bubble: 'M5 5h14v11h-8l-4 3.5V16H5z',
  bookmark: 'M7 4h10v16l-5-4-5 4z',
  sliders: 'M4 8h9M17 8h3M4 16h3M11 16h9M15 6a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM9 14a2 2 0 1 0 0 4 2 2 0 0 0 0-4z',
  device: 'M5 6h14v10H5zM3 19h18',
  pulse: 'M3 12h4l2.5-6.5 5 13L17 12h4',
  chevron: 'M9 5l7 7-7 7',
  attach: 'M19 11.5l-7 7a4.6 4.6 0 0 1-6.5-6.5l7.3-7.3a3.1 3.1 0 0 1 4.4 4.4L10 16.3a1.6 1.6 0 0 1-2.3-2.3l6.6-6.5',
  file: 'M6 3.5h8l4 4v13H6zM13.5 3.5V8H18',
  download: 'M12 4v11M7.5 11l4.5 4.5 4.5-4.5M5 19.5h14',
  play: 'M9 6.5v11l9-5.5z',
  pause: 'M8 6.5h2v11H8zM14 6.5h2v11h-2z',
  stop: 'M7.5 7.5h9v9h-9z',
  microphone: 'M9 6.5a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM5.5 11.5a6.5 6.5 0 0 0 13 0M12 18v2.5',
  expand: 'M14 5h5v5M19 5l-5.5 5.5M10 19H5v-5M5 19l5.5-5.5',
  shield: 'M12 3.5l7 2.5v5.5c0 4.3-2.8 7.3-7 9-4.2-1.7-7-4.7-7-9V6z',
  heart: 'M12 19.5C6.5 15.8 4 12.8 4 9.6a4.2 4.2 0 0 1 8-1.8 4.2 4.2 0 0 1 8 1.8c0 3.2-2.5 6.2-8 9.9z',
  globe: 'M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16zM4 12h16M12 4c-5 5-5 11 0 16M12 4c5 5 5 11 0 16',
}

export type IconName = keyof typeof paths

export function Icon({ name }: { name: IconName }) {
  return <svg class={`icon icon-${name}`} viewBox="0 0 24 24" aria-hidden="true"><path d={paths[name]} /></svg>
}

// IconButton is a button whose text is read by screen readers and shown as a tip.
export function IconButton({ icon, label, onClick, class: kind = '', ...rest }: {
  icon: IconName
  label: string
  onClick?: (event: MouseEvent) => void
  class?: string
  type?: 'submit' | 'button'
  pressed?: boolean
  expanded?: boolean
}) {
  return (
    <button
      type={rest.type ?? 'button'} class={`icon-button ${kind}`} aria-label={label} title={label} onClick={onClick}
      aria-pressed={rest.pressed} aria-expanded={rest.expanded}
    >
      <Icon name={icon} />
    </button>
  )
}
