// The script that a site embeds. It draws the button, and creates the panel's frame at a click or for a returning visitor.
// It uses no inline style, no HTML text and no request, so the site's content policy needs only script-src and frame-src.
import { subjectOf } from '@madang/chat/login'
import styles from './loader.css?inline'
import type { PageState, PanelState } from './messages'
import { textsOf } from './texts'

const patience = 4000 // ms from the frame's load event to the panel's answer

const { src, dataset } = document.currentScript as HTMLScriptElement
const address = new URL(`panel/?desk=${dataset.desk ?? ''}`, src)
const language = dataset.lang ?? (document.documentElement.lang || undefined)
const texts = textsOf(language)
const { label = texts.label, failure = texts.failure } = dataset
const deskKey = `madang:${address.href}`
const customerKey = `${deskKey}:customer` // It has the id of the customer whom a page has identified last, until a reset.

// stored reads this desk's value, after it has written one or deleted it with ''.
function stored(area: 'localStorage' | 'sessionStorage', value?: string, key = deskKey): string | null {
  try {
    if (value) window[area].setItem(key, value)
    else if (value === '') window[area].removeItem(key)
    return window[area].getItem(key)
  } catch {
    return null // the visitor then opens the panel with a click on each page
  }
}

const coversPage = () => matchMedia('(max-width: 480px), (max-height: 480px)').matches // as in loader.css

const create = <Name extends keyof HTMLElementTagNameMap>(name: Name) => document.createElement(name)
const createShape = (name: string) => document.createElementNS('http://www.w3.org/2000/svg', name)
const host = create('div')
const root = host.attachShadow({ mode: 'open' })
const sheet = new CSSStyleSheet()
const note = create('p')
const button = create('button')
const badge = create('b')
const icon = createShape('svg')
const path = createShape('path')

let frame: HTMLIFrameElement | undefined
let panel: PanelState | undefined // missing until the panel has answered
let identity: string | undefined
let isOpen = !!stored('sessionStorage') && !coversPage()
let mustReset = stored('localStorage') === 'reset' // a logout often leaves the page before the panel has heard of it

function draw(): void {
  const isShown = isOpen && !!panel
  const unread = isShown ? 0 : panel?.unread
  if (frame) frame.hidden = !isShown
  badge.textContent = unread ? String(unread) : ''
  button.ariaLabel = unread ? `${label} (${unread})` : label
  button.ariaExpanded = String(isShown)
  path.setAttribute('d', isOpen ? 'M6 9l6 6 6-6' : 'M12 3a9 9 0 0 0-8 13l-1 5 5-1a9 9 0 1 0 4-17zM8.5 13.5q3.5 3 7 0')
  host.style.setProperty('--color', panel?.color ?? dataset.color ?? '')
  if (panel && !mustReset) stored('sessionStorage', isOpen && panel.hasWritten ? 'open' : '')
}

function post(): void {
  const state: PageState = { isOpen, identity, mustReset, language, theme: dataset.theme, page: location.href, saved: stored('localStorage') }
  frame?.contentWindow?.postMessage(state, address.origin)
  mustReset = false
}

function update(): void {
  draw()
  if (panel) post()
}

function load(): void {
  if (frame) return
  const created = frame = create('iframe')
  created.title = label
  created.allow = 'clipboard-write; fullscreen'
  created.src = `${address.href}&lang=${language ?? ''}`
  created.onload = () => {
    post()
    setTimeout(() => {
      if (panel || frame !== created) return
      console.error(`Madang: ${address.href} is not available. Add ${location.origin} to the desk's origins and the node to frame-src, and remove X-Frame-Options from proxies.`)
      if (isOpen) note.textContent = failure
      unload()
      toggle(false)
    }, patience)
  }
  root.prepend(created)
}

function unload(): void {
  frame?.remove()
  frame = panel = undefined
}

function setIdentity(jwt: string | undefined): void {
  identity = jwt
  stored('localStorage', subjectOf(jwt ?? ''), customerKey)
}

// hasCustomerLeft reports whether another page has called reset, or has identified another customer.
const hasCustomerLeft = () => !!identity && stored('localStorage', undefined, customerKey) !== subjectOf(identity)

// restart replaces the panel, so that the page has only what a new page would get from the storage.
function restart(): void {
  if (hasCustomerLeft()) identity = undefined
  unload()
  mustReset = stored('localStorage') === 'reset'
  isOpen &&= !!stored('sessionStorage')
  start()
}

function toggle(wanted: boolean): void {
  isOpen = wanted
  if (wanted) {
    note.textContent = ''
    load()
  }
  update()
}

addEventListener('message', ({ source, origin, data }: MessageEvent<PanelState>) => {
  if (source !== frame?.contentWindow || origin !== address.origin) return
  const isFirst = !panel
  panel = data
  stored('localStorage', data.hasWritten ? data.login ?? 'known' : '')
  if (data.wantsClose) isOpen = false
  if (isFirst || data.wantsClose) update() // the page's state may have changed while the frame was loading
  else draw()
  if (data.wantsClose) button.focus()
})
;(window as { navigation?: EventTarget }).navigation?.addEventListener('currententrychange', update)
// A page in the back-forward cache gets no events, so it may have missed a logout.
addEventListener('pageshow', ({ persisted }) => { if (persisted) restart() })
addEventListener('storage', ({ key }) => { if (key === customerKey && hasCustomerLeft()) restart() })
// Back can change the page behind the panel, or return to a page as it was left.
for (const type of ['popstate', 'pagehide']) addEventListener(type, () => { if (coversPage()) toggle(false) })

Object.assign(window, {
  Madang: {
    open() { toggle(true) },
    identify(jwt: string) {
      setIdentity(jwt)
      update()
    },
    reset() {
      setIdentity(undefined)
      mustReset = true
      stored('sessionStorage', '')
      if (stored('localStorage')) stored('localStorage', 'reset')
      toggle(false)
    },
  },
})

function start(): void {
  if (!host.isConnected) document.body.append(host)
  if (stored('localStorage')) load()
  else isOpen &&= !!frame
  draw()
}

if (dataset.identity) setIdentity(dataset.identity)
sheet.replaceSync(styles)
root.adoptedStyleSheets = [sheet]
note.role = 'alert'
icon.setAttribute('viewBox', '0 0 24 24')
icon.append(path)
button.append(icon, badge)
button.onclick = () => { toggle(!isOpen) }
root.append(note, button)
if (document.readyState === 'loading') addEventListener('DOMContentLoaded', start)
else start()
