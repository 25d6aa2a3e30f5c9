// The state of what lies above the content: a menu beside a button, dialogs, and short messages. Frame draws them.
import { signal, type ReadonlySignal } from '@preact/signals'
import { createRef, h, type ComponentChildren } from 'preact'
import { focusedNear } from './focus'
import { Question } from './question'
import { explain, type Texts } from './texts'

export interface Popup { anchor: Element; label: string; content: () => ComponentChildren; isHeld: boolean }
export interface Dialog { label: string; opener: Element | null; content: (close: () => void) => ComponentChildren; close: () => void }
export interface Toast { text: () => string; action: { label: string; run: () => void } | undefined }

export class Overlay {
  readonly frame = createRef<HTMLDivElement>()
  readonly popup = signal<Popup | null>(null)
  readonly dialogs = signal<readonly Dialog[]>([]) // the last one lies on top
  readonly toasts = signal<readonly Toast[]>([])
  // With a route that has closeOnBack, the browser's back button closes the top dialog.
  route: { closeOnBack?(close: () => void): () => void } | undefined
  private lastAnchor: Element | null = null

  constructor(private readonly texts: ReadonlySignal<Texts>) {}

  // showPopup opens a menu beside the element that was pressed. isHeld says that a finger still rests on it.
  readonly showPopup = (anchor: Element, label: string, content: Popup['content'], isHeld = false): void => {
    this.lastAnchor = anchor
    this.popup.value = { anchor, label, content, isHeld }
  }

  readonly closePopup = (): void => { this.popup.value = null }

  // showDialog opens a dialog and returns when it is closed. It blocks the frame, and not the page around it.
  readonly showDialog = (label: string, content: Dialog['content']): Promise<void> => new Promise(closed => {
    const focused = focusedNear(this.frame.current)
    const close = () => {
      this.dialogs.value = this.dialogs.value.filter(other => other !== dialog)
      release?.()
      closed()
    }
    const release = this.route?.closeOnBack?.(close)
    const dialog = { label, content, close, opener: focused?.closest('.popup') ? this.lastAnchor : focused }
    this.dialogs.value = [...this.dialogs.value, dialog]
  })

  // ask shows a question and returns whether the user agreed.
  readonly ask = async (text: string, action: string): Promise<boolean> => {
    let agreed = false
    const agree = () => { agreed = true }
    await this.showDialog(text, close => h(Question, { text, action, cancel: this.texts.value.cancel, agree, close }))
    return agreed
  }

  // toast shows a text for some seconds. It is made again while it is shown, since names may arrive later.
  readonly toast = (text: Toast['text'], action?: Toast['action']): void => {
    const toast = { text, action }
    this.toasts.value = [...this.toasts.value.filter(other => other.text() !== text()).slice(-2), toast]
    setTimeout(() => { this.dismiss(toast) }, action ? 10_000 : 6000)
  }

  dismiss(toast: Toast): void { this.toasts.value = this.toasts.value.filter(other => other !== toast) }

  // attempt runs what the user asked for, and shows why it failed.
  readonly attempt = async (work: () => unknown): Promise<void> => {
    try {
      await work()
    } catch (err) {
      this.toast(() => explain(err, this.texts.value))
    }
  }

  // clear closes everything, so that the next user sees nothing of the last one.
  clear(): void {
    this.closePopup()
    for (const dialog of this.dialogs.value) dialog.close()
    this.toasts.value = []
  }
}
