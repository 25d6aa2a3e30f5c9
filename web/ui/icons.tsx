// Icons of the page, drawn with lines on a grid of 24 by 24.
const paths = {
  back: 'M15 5l-7 7 7 7',
  search: 'M10.5 4a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13zM15.3 15.3L20 20',
  plus: 'M12 5v14M5 12h14',
  close: 'M6 6l12 12M18 6L6 18',
  send: 'M12 19V5M6 11l6-6 6 6',
  smile: 'M12 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17zM8.5 14c1.6 2.4 5.4 2.4 7 0M9 9.5v.4M15 9.5v.4',
  reply: 'M9.5 6L4.5 11l5 5M5 11h8.5c3.5 0 6 2 6 6.5',
  edit: 'M5 19l1-4L16 5l3 3L9 18l-4 1z',
  pin: 'M9 4h6l-1 6 3 3.5H7L10 10 9 4zM12 13.5V20',
  trash: 'M5 7h14M10 7V4.5h4V7M7 7l1 12.5h8L17 7',
  copy: 'M9 9h10v10H9zM15 9V5H5v10h4',
  people: 'M9 5a3.2 3.2 0 1 0 0 6.4A3.2 3.2 0 0 0 9 5zM3 19c0-3.4 2.7-5 6-5s6 1.6 6 5M15.5 5.3a3.2 3.2 0 0 1 0 5.8M17.5 14.4c2.2.6 3.5 2.1 3.5 4.6',
  lock: 'M6 11h12v9H6zM8.5 11V8a3.5 3.5 0 0 1 7 0v3',
  down: 'M12 5v14M6 13l6 6 6-6',
  more: 'M6 12h.01M12 12h.01M18 12h.01',
  check: 'M5 12.5l4.5 4.5L19 7.5',
  checks: 'M2 12.5L6.5 17 15 7.5M11.5 16l1 1L21 7.5',
  clock: 'M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16zM12 8v4.5l3 1.5',
  alert: 'M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16zM12 8v5M12 16v.1',
  logOut: 'M14 5H6v14h8M10 12h10M17 9l3 3-3 3',
  bell: 'M6 17h12l-1.5-3v-4a4.5 4.5 0 0 0-9 0v4zM10 20h4',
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
