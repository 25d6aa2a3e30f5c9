// Keeps the text of a feed in place while rows are added, dropped or resized. DESIGN.md explains the two directions of its column.

// An offset is the scrollTop at which something lies at the lower edge of the box, so scrolling does not change it.
interface Place {
  scrollTop: number
  end: number
  lines: { line: HTMLElement; offset: number }[]
}

const notch = 120 // wheelDeltaY of one notch of a mouse wheel; a touchpad reports other values
const glideShare = 0.3 // of the remaining distance, in each frame

export class Scroller {
  #place: Place = { scrollTop: 0, end: 0, lines: [] }
  #wasReset = false
  #toGlide = 0 // pixels
  #frame = 0

  constructor(readonly box: HTMLElement) {
    box.addEventListener('wheel', this.#turn, { passive: false })
  }

  // fromEnd is the distance to the last row, in pixels.
  get fromEnd(): number {
    return this.#end - this.box.scrollTop
  }

  get fromStart(): number {
    return this.box.scrollHeight - this.box.clientHeight - this.fromEnd
  }

  toEnd(): void {
    this.#toGlide = 0
    this.box.scrollTop = this.#end
    this.#note()
  }

  // show moves an element to the top (0) or the middle (0.5) of the box. scrollIntoView would also scroll a host page.
  show(element: Element, position: number): void {
    const { box } = this
    const { top, height } = element.getBoundingClientRect()
    this.#toGlide = 0
    box.scrollTop += top - box.getBoundingClientRect().top - Math.max(0, box.clientHeight - height) * position
    this.#note()
  }

  // reset notes that the browser may lose the position, so that the next call of steady restores it.
  reset(): void {
    this.#wasReset = true
  }

  // steady undoes what the layout has moved since the last call. It holds the end if followsEnd is set, or else the visible rows.
  steady(followsEnd: boolean): void {
    const { box } = this
    if (!box.clientHeight) {
      this.reset()
      return
    }
    if (!box.scrollTop && box.getAnimations().length > 0) this.reset() // it was just attached; see feed.css
    const { scrollTop, end, lines } = this.#place
    const kept = lines.find(({ line }) => line.isConnected)
    const moved = followsEnd ? this.#end - end : kept ? this.#offsetOf(kept.line) - kept.offset : 0
    // The browser clamps the position of a box whose rows have shrunk.
    const isClamped = moved !== 0 && Math.min(this.fromStart, this.fromEnd) < 1
    const wanted = (this.#wasReset || isClamped ? scrollTop : box.scrollTop) + moved
    if (wanted !== box.scrollTop) box.scrollTop = wanted
    this.#wasReset = false
    this.#note()
  }

  // #turn takes over a notch. The browser would animate it in another thread, which can overwrite the position that steady sets.
  readonly #turn = (event: WheelEvent & { wheelDeltaY?: number }): void => {
    const { deltaX, deltaY, wheelDeltaY = NaN, ctrlKey, shiftKey, cancelable } = event
    const room = deltaY < 0 ? this.fromStart : this.fromEnd
    if (wheelDeltaY % notch !== 0 || deltaX || ctrlKey || shiftKey || !cancelable || room < 1) return
    event.preventDefault()
    this.#toGlide += deltaY
    cancelAnimationFrame(this.#frame)
    this.#frame = requestAnimationFrame(this.#glide)
  }

  // #glide moves by distances instead of towards a position, so steady can change the position between two frames.
  readonly #glide = (): void => {
    const step = matchMedia('(prefers-reduced-motion)').matches
      ? this.#toGlide
      : Math.round(this.#toGlide * glideShare) || this.#toGlide
    this.box.scrollTop += step
    this.#toGlide -= step
    if (this.#toGlide) this.#frame = requestAnimationFrame(this.#glide)
  }

  get #end(): number {
    const { box } = this
    return getComputedStyle(box).flexDirection === 'column' ? box.scrollHeight - box.clientHeight : 0
  }

  // #note remembers lines instead of rows, because a row loses its date and its writer's name when older ones arrive.
  #note(): void {
    const { box } = this
    if (!box.clientHeight) return
    const { top, bottom } = box.getBoundingClientRect()
    const lines: Place['lines'] = []
    for (const row of box.querySelectorAll('article')) {
      const edges = row.getBoundingClientRect()
      if (edges.top > bottom) break
      if (edges.bottom <= top) continue
      const line = row.querySelector<HTMLElement>('.line, .event') ?? row
      lines.push({ line, offset: this.#offsetOf(line) })
    }
    this.#place = { scrollTop: box.scrollTop, end: this.#end, lines }
  }

  // #offsetOf uses offsetTop, which a transform of the host page does not scale.
  #offsetOf(element: HTMLElement): number {
    const parent = element.offsetParent as HTMLElement | null
    return element.offsetTop + (parent && this.box.contains(parent) ? this.#offsetOf(parent) : -this.box.clientHeight)
  }
}
