// Divides the input between an embedded chat and its page. Input that the chat uses does not bubble to the page.
// The page sees only the host of the shadow tree, so its shortcuts, scroll locks and focus traps cannot decide that.
import { isComposing } from '../ui/escape'

type Listen = <K extends keyof HTMLElementEventMap>(type: K, work: (event: HTMLElementEventMap[K]) => void) => void

// Boundary has the two places where the chat listens: before the page's listeners, and where an event leaves the chat.
interface Boundary {
  host: HTMLElement
  root: ShadowRoot
  onArrival: Listen
  onExit: Listen
}

const fields = 'textarea, select, input:not([type=checkbox], [type=button], [type=submit], [type=file])'
const controls = 'a[href], button, input, select, textarea, summary, [controls]'
const editingKeys = /^(Arrow.*|Home|End|Backspace|Delete)$/
const scrollingKeys: Partial<Record<string, number>> = {
  ArrowUp: -1,
  PageUp: -1,
  Home: -1,
  ArrowDown: 1,
  PageDown: 1,
  End: 1,
  ' ': 1,
}

// divideInput listens until the signal aborts. A part of the chat claims any further input with preventDefault.
export function divideInput(root: ShadowRoot, signal: AbortSignal): void {
  const host = root.host as HTMLElement
  const boundary: Boundary = {
    host,
    root,
    onArrival: (type, work) => {
      window.addEventListener(type, work as EventListener, { capture: true, signal })
    },
    onExit: (type, work) => {
      host.addEventListener(type, work, { passive: true, signal })
    },
  }
  keepScrolling(boundary)
  keepKeys(boundary)
  keepTransfers(boundary)
  joinTabOrder(boundary, signal)
}

// ownTarget returns the target of an event, unless that is a node of the page, as in a slot.
function ownTarget(event: Event, root: ShadowRoot): Element | undefined {
  const [target] = event.composedPath()
  return target instanceof Element && root.contains(target) ? target : undefined
}

// canScroll reports whether a box of the chat around the event's target can move in the main direction of x and y.
function canScroll(event: Event, root: ShadowRoot, x: number, y: number): boolean {
  const isVertical = Math.abs(y) >= Math.abs(x)
  return event.composedPath().some(box => {
    if (!(box instanceof Element) || !root.contains(box)) return false
    const style = getComputedStyle(box)
    if (!/auto|scroll/.test(isVertical ? style.overflowY : style.overflowX)) return false
    const range = isVertical ? box.scrollHeight - box.clientHeight : box.scrollWidth - box.clientWidth
    const isReversed = isVertical ? style.flexDirection === 'column-reverse' : style.direction === 'rtl'
    const position = (isVertical ? box.scrollTop : box.scrollLeft) + (isReversed ? range : 0)
    return (isVertical ? y : x) < 0 ? position >= 1 : range - position >= 1
  })
}

function keepScrolling({ root, onExit }: Boundary): void {
  let start: Touch | undefined
  onExit('wheel', event => {
    if (!event.ctrlKey && canScroll(event, root, event.deltaX, event.deltaY)) event.stopPropagation()
  })
  onExit('touchstart', event => {
    start = event.touches[0]
  })
  onExit('touchmove', event => {
    const now = event.touches[0]
    if (!start || !now || event.touches.length > 1) return
    if (canScroll(event, root, start.clientX - now.clientX, start.clientY - now.clientY)) event.stopPropagation()
  })
}

// isEditing reports whether a key writes, deletes, copies or moves the caret in a field.
function isEditing(event: KeyboardEvent): boolean {
  const { key } = event
  if (isComposing(event) || editingKeys.test(key) || event.getModifierState('AltGraph')) return true
  if (event.ctrlKey || event.metaKey) return /^[acvxyz]$/i.test(key)
  if (event.altKey && /^\w$/.test(key)) return false // On a Mac, Option writes other characters than these.
  return /^(.|Enter|Dead)$/u.test(key)
}

function usesKey(event: KeyboardEvent, root: ShadowRoot): boolean {
  // A letter that is typed beside the composer has moved the focus there by now.
  if (root.activeElement?.matches(fields) && isEditing(event)) return true
  const target = ownTarget(event, root)
  if (!target) return false
  if (event.defaultPrevented) return true
  if (event.ctrlKey || event.metaKey || event.altKey) return false
  if (target.matches(controls) && ['Enter', ' '].includes(event.key)) return true
  const direction = scrollingKeys[event.key]
  return direction !== undefined && canScroll(event, root, 0, direction)
}

function keepKeys({ root, onArrival, onExit }: Boundary): void {
  const keptCodes = new Set<string>()
  const keep = (event: KeyboardEvent) => {
    event.stopPropagation()
    keptCodes.add(event.code)
  }
  // Dialogs take Escape while it travels to its target. So the chat first gets a copy that stays in the shadow tree.
  onArrival('keydown', event => {
    if (!event.repeat) keptCodes.delete(event.code)
    const target = ownTarget(event, root)
    if (event.key !== 'Escape' || !target) return
    if (!isComposing(event)) {
      const isUnused = target.dispatchEvent(
        new KeyboardEvent('keydown', { key: 'Escape', bubbles: true, cancelable: true }),
      )
      if (isUnused) return
      event.preventDefault()
    }
    keep(event)
  })
  onExit('keydown', event => {
    // Autofill sends a plain event of this type.
    if (event instanceof KeyboardEvent && usesKey(event, root)) keep(event)
  })
  for (const type of ['keypress', 'keyup'] as const) {
    onExit(type, event => {
      if (keptCodes.has(event.code)) event.stopPropagation()
    })
  }
}

// keepTransfers keeps the clipboard, dragged files and the chat's context menus.
function keepTransfers({ root, onExit }: Boundary): void {
  for (const type of ['copy', 'cut', 'paste', 'contextmenu'] as const) {
    onExit(type, event => {
      const target = ownTarget(event, root)
      if (target && (event.defaultPrevented || target.matches(fields))) event.stopPropagation()
    })
  }
  for (const type of ['dragenter', 'dragover', 'dragleave', 'drop'] as const) {
    onExit(type, event => {
      if (ownTarget(event, root) && event.dataTransfer?.types.includes('Files')) event.stopPropagation()
    })
  }
}

// tabStops returns the elements that Tab reaches, in their order and with those in slots. It includes the focused element.
function tabStops(root: ShadowRoot): HTMLElement[] {
  const selector = `${controls}, [tabindex], :focus`
  const inSlot = (slot: HTMLSlotElement) =>
    slot.assignedElements().flatMap(node => [node, ...node.querySelectorAll(selector)])
  const candidates = [...root.querySelectorAll(`slot, ${selector}`)]
    .filter(node => !node.closest('[inert]'))
    .flatMap(node => (node instanceof HTMLSlotElement ? inSlot(node) : node)) as HTMLElement[]
  const isShown = (node: Element) => node.getClientRects().length > 0 && getComputedStyle(node).visibility === 'visible'
  return candidates.filter(
    node => node.matches(':focus') || (node.tabIndex >= 0 && !node.matches(':disabled') && isShown(node)),
  )
}

// skipOnce takes an element out of the tab order for the present key.
function skipOnce(element: HTMLElement): void {
  const before = element.getAttribute('tabindex')
  element.tabIndex = -1
  setTimeout(() => {
    if (before === null) element.removeAttribute('tabindex')
    else element.setAttribute('tabindex', before)
  })
}

// joinTabOrder lets a focus trap see the chat as one control. The page gets only the Tab that leaves the chat.
function joinTabOrder({ host, root, onArrival, onExit }: Boundary, signal: AbortSignal): void {
  if (!host.hasAttribute('tabindex')) {
    host.tabIndex = 0
    signal.addEventListener('abort', () => {
      host.removeAttribute('tabindex')
    })
  }
  let heldTab: KeyboardEvent | undefined
  onArrival('keydown', event => {
    heldTab = event.key === 'Tab' ? event : undefined
  })
  for (const type of ['keyup', 'pointerdown'] as const)
    onArrival(type, () => {
      heldTab = undefined
    })

  let isLeaving = false
  onExit('focus', event => {
    if (event.composedPath()[0] !== host || isLeaving) return
    if (heldTab)
      tabStops(root)
        .at(heldTab.shiftKey ? -1 : 0)
        ?.focus()
    else root.querySelector<HTMLElement>('.frame')?.focus({ preventScroll: true })
  })
  onExit('keydown', event => {
    if (event.key !== 'Tab' || event.defaultPrevented) return
    const stops = tabStops(root)
    const next = stops[stops.findIndex(stop => stop.matches(':focus')) + (event.shiftKey ? -1 : 1)]
    if (next) {
      event.stopPropagation()
    } else if (event.shiftKey) {
      // The host precedes its content. The browser continues from there, so the host is no stop of its own.
      isLeaving = true
      host.focus({ preventScroll: true })
      isLeaving = false
    } else {
      // A trap would take a control in a slot for the chat's last one, because it follows the host in the page.
      stops
        .slice(0, -1)
        .filter(stop => !root.contains(stop))
        .forEach(skipOnce)
    }
  })
}
