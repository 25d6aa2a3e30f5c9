// The list of canned answers that opens when a word in the composer begins with "/".
import { useSignal } from '@preact/signals'
import type { ComponentChildren, RefObject } from 'preact'
import { useId, useLayoutEffect } from 'preact/hooks'
import { isComposing } from '../../ui/escape'
import { useDesk, useTexts } from './context'
import type { Canned } from './desk'

const mostShown = 8

// useCannedChoice listens to the composer in box. pick inserts the selected answer, and reports whether there was one.
export function useCannedChoice(box: RefObject<HTMLElement | null>): { list: ComponentChildren; pick: () => boolean } {
  const desk = useDesk()
  const t = useTexts()
  const id = useId()
  const word = useSignal<string | undefined>(undefined) // between the "/" and the cursor
  const isOnlyWord = useSignal(false)
  const moved = useSignal<number | undefined>(undefined) // the index that the arrow keys have reached
  const findField = () => box.current?.querySelector('textarea')
  const findAnswers = () => {
    const wanted = word.value?.toLowerCase()
    if (wanted === undefined) return []
    const rank = ({ key, text }: Canned) => [key.toLowerCase() === wanted, key.toLowerCase().startsWith(wanted), `${key} ${text}`.toLowerCase().includes(wanted)].indexOf(true)
    return desk.canned.value.filter(answer => rank(answer) >= 0).sort((a, b) => rank(a) - rank(b)).slice(0, mostShown)
  }
  // A word such as /order can be part of a sentence, so Enter replaces it only if it is clearly a shortcut.
  const selected = () => {
    const key = findAnswers()[0]?.key.toLowerCase()
    const wanted = word.value?.toLowerCase() ?? ''
    return moved.value ?? (key === wanted || (isOnlyWord.value && key?.startsWith(wanted)) ? 0 : -1)
  }
  const readWord = () => {
    const field = findField()
    const typed = field ? /(?:^|\s)\/([^\s/]*)$/.exec(field.value.slice(0, field.selectionStart))?.[1] : undefined
    if (typed !== word.value) moved.value = undefined
    isOnlyWord.value = field?.value.trim() === `/${typed ?? ''}`
    word.value = typed
  }
  const pick = (chosen?: Canned) => {
    if (word.value !== undefined) readWord() // the cursor may have left the word
    const field = findField()
    const answer = chosen ?? findAnswers()[selected()]
    if (!field || !answer || word.value === undefined) return false
    field.setRangeText(answer.text, field.selectionStart - word.value.length - 1, field.selectionStart, 'end')
    field.dispatchEvent(new Event('input')) // the composer stores its draft
    word.value = undefined
    return true
  }
  const press = (event: KeyboardEvent) => {
    const { length } = findAnswers()
    if (length === 0 || isComposing(event) || event.altKey || !['Tab', 'ArrowDown', 'ArrowUp', 'Escape'].includes(event.key)) return
    event.preventDefault()
    event.stopPropagation()
    if (event.key === 'Escape') word.value = undefined
    else if (event.key === 'Tab') pick(findAnswers()[Math.max(selected(), 0)])
    else moved.value = (event.key === 'ArrowDown' ? selected() + 1 : Math.max(selected(), 0) + length - 1) % length
  }

  const answers = findAnswers()
  const index = selected()
  useLayoutEffect(() => {
    const field = findField()
    const stop = new AbortController()
    field?.addEventListener('input', readWord, { signal: stop.signal })
    field?.addEventListener('keydown', press, { signal: stop.signal })
    field?.addEventListener('blur', () => { word.value = undefined }, { signal: stop.signal })
    if (field && answers.length > 0) {
      field.setAttribute('aria-controls', id)
      if (index >= 0) field.setAttribute('aria-activedescendant', `${id}-${index}`)
      stop.signal.onabort = () => { for (const name of ['aria-controls', 'aria-activedescendant']) field.removeAttribute(name) }
    }
    return () => { stop.abort() }
  })
  const list = answers.length > 0 && (
    <div class="canned-anchor">
      <ul class="mentions" id={id} role="listbox" aria-label={t.canned} onMouseDown={event => { event.preventDefault() }}>
        {answers.map((answer, i) => (
          <li key={answer.key} id={`${id}-${i}`} role="option" aria-selected={i === index} onClick={() => { pick(answer) }}>
            <b>/{answer.key}</b> <span>{answer.text}</span>
          </li>
        ))}
      </ul>
    </div>
  )
  return { list, pick }
}
