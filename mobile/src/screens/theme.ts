// The colours of the screens. Each text colour has a contrast of at least 4.5 on the surfaces that carry it.

export interface Theme {
  readonly isDark: boolean
  /** Behind lists, headers and forms. */
  readonly background: string
  /** Behind fields, chips and pressed rows. */
  readonly surface: string
  /** Behind sheets. */
  readonly sheet: string
  readonly line: string
  readonly text: string
  readonly secondaryText: string
  /** Main buttons, links and the chosen tab. */
  readonly accent: string
  readonly onAccent: string
  /** Errors, destructive actions and unread counts. */
  readonly danger: string
  readonly onDanger: string
  readonly online: string
  /** Behind the messages of a room. */
  readonly wallpaper: string
  readonly bubble: string
  readonly onBubble: string
  readonly ownBubble: string
  readonly onOwnBubble: string
  /** Behind the white letters of a person or room without a picture. */
  readonly avatars: readonly string[]
}

const avatars = ['#c2453d', '#b25a12', '#7a5bd0', '#2f7d3b', '#0d7a86', '#2c6fcb', '#b8407f', '#5b6b82']

export const lightTheme: Theme = {
  isDark: false,
  background: '#ffffff',
  surface: '#f1f3f6',
  sheet: '#ffffff',
  line: '#e1e5ea',
  text: '#15191e',
  secondaryText: '#566170',
  accent: '#1c5fd1',
  onAccent: '#ffffff',
  danger: '#c4291c',
  onDanger: '#ffffff',
  online: '#1f9d55',
  wallpaper: '#e6ecf4',
  bubble: '#ffffff',
  onBubble: '#15191e',
  ownBubble: '#1c5fd1',
  onOwnBubble: '#ffffff',
  avatars,
}

export const darkTheme: Theme = {
  isDark: true,
  background: '#15181d',
  surface: '#272c35',
  sheet: '#1d2128',
  line: '#2e343e',
  text: '#eef1f5',
  secondaryText: '#a0aab8',
  accent: '#7fb0ff',
  onAccent: '#0a1730',
  danger: '#ff8a7e',
  onDanger: '#2b0602',
  online: '#3fcf7f',
  wallpaper: '#0c0e12',
  bubble: '#242932',
  onBubble: '#eef1f5',
  ownBubble: '#2a5cb8',
  onOwnBubble: '#ffffff',
  avatars,
}
