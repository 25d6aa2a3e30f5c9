// Decides when the Enter key sends a message. With Korean input the key ends the last syllable and sends; with Japanese and
// Chinese input it accepts a candidate. Browsers send the events of this key in different orders.
import { isComposing } from './escape'

const endsInHangul = /[\u1100-\u11ff\u3130-\u318f\ua960-\ua97f\uac00-\ud7ff]$/

const isEnter = (event: KeyboardEvent) => event.key === 'Enter' || event.code === 'Enter' || event.code === 'NumpadEnter'

export class EnterKey {
  private composed = ''      // the text of the last compositionupdate
  private composing = false
  private sendAtEnd = false  // Enter came during a Korean composition
  private used = false       // this key press has sent a message or accepted a candidate

  // While needsLineBreak is true, only Ctrl or Command with Enter sends.
  constructor(private readonly send: () => void, private readonly needsLineBreak: () => boolean) {}

  // attach listens to the field. It returns a function that stops.
  attach(field: HTMLElement): () => void {
    const stop = new AbortController()
    const on = <K extends keyof HTMLElementEventMap>(type: K, work: (event: HTMLElementEventMap[K]) => void) => {
      field.addEventListener(type, work, { signal: stop.signal })
    }
    on('compositionstart', () => { this.composing = true })
    on('compositionupdate', event => { this.composed = event.data })
    on('compositionend', () => {
      this.composing = false
      if (this.sendAtEnd) this.send()
      this.sendAtEnd = false
    })
    on('keydown', event => { this.press(event) })
    on('keyup', event => { if (isEnter(event) || event.key === 'Process') this.used = false })
    on('blur', () => { this.used = false })
    on('beforeinput', event => {
      if (this.used && (event.inputType === 'insertLineBreak' || event.inputType === 'insertParagraph')) event.preventDefault()
    })
    return () => { stop.abort() }
  }

  private press(event: KeyboardEvent): void {
    if (!isEnter(event) || event.shiftKey) return
    if (this.used) {
      event.preventDefault()
      return
    }
    if (this.needsLineBreak() && !event.ctrlKey && !event.metaKey) return
    const byInputMethod = this.composing || isComposing(event)
    this.used = true
    if (byInputMethod && !endsInHangul.test(this.composed)) return
    event.preventDefault()
    if (this.composing) this.sendAtEnd = true
    else this.send()
  }
}
