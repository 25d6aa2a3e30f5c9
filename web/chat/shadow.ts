// What the element and the React components share: the styles of their shadow tree, and their rule for the focus.
import base from '../ui/styles/base.css?inline'
import box from './styles/element.css?inline'

// The frame defines variables with common names, such as --radius. The host's nodes in a slot get the host's values back.
const variables = [...new Set(base.match(/--[a-z-]+(?=:)/g))]
const saved = variables.map(name => `--host${name}: var(${name});`).join('')
const restored = variables.map(name => `${name}: var(--host${name});`).join('')

// A content policy blocks style elements, but not a constructed sheet.
const sheets = new Map<string, CSSStyleSheet>()

function sheetOf(styles: string): CSSStyleSheet {
  const sheet = new CSSStyleSheet()
  sheet.replaceSync(`${box}${base}${styles} :host {${saved}} ::slotted(*) {${restored}}`)
  sheets.set(styles, sheet)
  return sheet
}

// shadowOf returns the shadow tree of an element, with the styles of a layout.
export function shadowOf(host: HTMLElement, styles: string): ShadowRoot {
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' })
  root.adoptedStyleSheets = [sheets.get(styles) ?? sheetOf(styles)]
  return root
}

// watchUse returns a function that reports whether the last click or focus was in the host. It listens until the signal aborts.
export function watchUse(host: HTMLElement, signal: AbortSignal): () => boolean {
  let isInUse = false
  const note = (event: Event) => {
    isInUse = event.composedPath().includes(host)
  }
  for (const type of ['pointerdown', 'focusin'])
    document.addEventListener(type, note, { capture: true, passive: true, signal })
  return () => isInUse
}
