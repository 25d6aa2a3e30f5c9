// What lies above the page: small menus beside a button, questions, and short messages.
import type { Chat } from '@madang/chat'
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { IconButton } from './icons'
import { useChanges } from './live'
import { explain, texts } from './texts'

interface Popup { anchor: Element; label: string; content: () => ComponentChildren }
interface Question { text: string; action: string; answer: (yes: boolean) => void }
interface Toast { key: number; text: () => string; action?: { label: string; run: () => void } }

const popup = signal<Popup | null>(null)
const question = signal<Question | null>(null)
const toasts = signal<readonly Toast[]>([])

// showPopup opens a menu beside the element that was pressed.
export function showPopup(anchor: Element, label: string, content: () => ComponentChildren): void {
  popup.value = { anchor, label, content }
}
export function closePopup(): void { popup.value = null }

// ask shows a question and returns whether the user agreed.
export function ask(text: string, action: string): Promise<boolean> {
  return new Promise(answer => { question.value = { text, action, answer } })
}

let lastToast = 0
// toast shows a text for some seconds. It is made again while it is shown, since names may arrive later.
export function toast(text: () => string, action?: Toast['action']): void {
  const key = ++lastToast
  toasts.value = [...toasts.value.filter(t => t.text() !== text()).slice(-2), { key, text, ...action && { action } }]
  setTimeout(() => { dismiss(key) }, action ? 10_000 : 6000)
}
const dismiss = (key: number) => { toasts.value = toasts.value.filter(t => t.key !== key) }

// attempt runs what the user asked for, and shows why it failed.
export async function attempt(work: () => unknown): Promise<void> {
  try {
    await work()
  } catch (err) {
    const text = explain(err)
    toast(() => text)
  }
}

// walk moves the focus between the buttons of a menu with the arrow keys. Rows of a grid lie at different heights.
function walk(event: KeyboardEvent): void {
  const menu = event.currentTarget as HTMLElement
  const all = [...menu.querySelectorAll<HTMLElement>('button, input, select')]
  const now = all.indexOf(document.activeElement as HTMLElement)
  if (event.target instanceof HTMLInputElement && event.key !== 'ArrowDown') return
  const x = all[now]?.offsetLeft ?? 0
  const y = all[now]?.offsetTop ?? 0
  const next = {
    ArrowRight: () => all[now + 1],
    ArrowLeft: () => all[now - 1],
    ArrowDown: () => all.find((e, i) => i > now && e.offsetTop > y && e.offsetLeft >= x) ?? all[now + 1],
    ArrowUp: () => all.findLast((e, i) => i < now && e.offsetTop < y && e.offsetLeft <= x) ?? all[now - 1],
  }[event.key]
  if (!next) return
  event.preventDefault()
  next()?.focus()
}

function PopupLayer({ anchor, label, content }: Popup) {
  const ref = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const box = ref.current
    if (!box) return
    box.showPopover()
    const to = anchor.getBoundingClientRect()
    const { width, height } = box.getBoundingClientRect()
    const below = to.bottom + 4 + height < innerHeight
    box.style.left = `${Math.max(8, Math.min(to.right - width, innerWidth - width - 8))}px`
    box.style.top = `${Math.max(8, below ? to.bottom + 4 : to.top - 4 - height)}px`
    box.querySelector<HTMLElement>('input, button')?.focus()
    return () => { if (anchor instanceof HTMLElement && box.contains(document.activeElement)) anchor.focus() }
  }, [anchor, label])
  return (
    <div
      ref={ref} popover="auto" class="popup" role="dialog" aria-label={label} onKeyDown={walk}
      onToggle={event => { if (event.newState === 'closed') closePopup() }}
    >
      {content()}
    </div>
  )
}

function QuestionLayer({ text, action, answer }: Question) {
  const ref = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => { ref.current?.showModal() }, [])
  const reply = (yes: boolean) => {
    question.value = null
    answer(yes)
  }
  return (
    <dialog ref={ref} class="question" aria-label={text} onClose={() => { reply(false) }}>
      <p>{text}</p>
      <div class="buttons">
        <button type="button" class="button" onClick={() => { reply(false) }}>{texts.value.cancel}</button>
        <button type="button" class="button button-danger" onClick={() => { reply(true) }}>{action}</button>
      </div>
    </dialog>
  )
}

function Toasts({ chat }: { chat: Chat | null }) {
  useChanges(chat)
  return (
    <div class="toasts" role="status">
      {toasts.value.map(({ key, text, action }) => (
        <div class="toast" key={key}>
          <span>{text()}</span>
          {action && <button type="button" class="link" onClick={() => { dismiss(key); action.run() }}>{action.label}</button>}
          <IconButton icon="close" label={texts.value.close} onClick={() => { dismiss(key) }} />
        </div>
      ))}
    </div>
  )
}

export function Overlay({ chat }: { chat: Chat | null }) {
  return (
    <>
      {popup.value && <PopupLayer key={popup.value} {...popup.value} />}
      {question.value && <QuestionLayer {...question.value} />}
      <Toasts chat={chat} />
    </>
  )
}
