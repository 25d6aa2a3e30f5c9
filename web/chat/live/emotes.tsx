// The site's emotes in a text, and the emotes and emoji that the field suggests after a colon.
import type { ComponentChildren, RefObject } from 'preact'
import { useState } from 'preact/hooks'
import { useTexts, useUi } from '../../ui/context'
import { isComposing } from '../../ui/escape'
import { usePart } from '../../ui/part'

type Emotes = Readonly<Record<string, string>>

const mostSuggested = 6
const codePattern = /:[\p{L}\p{N}_+-]+(?=:)/gu // The closing colon of an unknown name can begin an emote.
const begunCode = /(?<=^|\s):[\p{L}\p{N}_+-]{2,}$/u

function pictureOf(code: string, emotes: Emotes): string | undefined {
  const name = code.slice(1, -1)
  return Object.hasOwn(emotes, name) ? emotes[name] : undefined
}

// withEmotes replaces each known :name: by its picture.
export function withEmotes(text: string, emotes: Emotes | undefined): ComponentChildren {
  if (!emotes) return text
  const parts: ComponentChildren[] = []
  let end = 0
  for (const { 0: start, index } of text.matchAll(codePattern)) {
    const code = `${start}:`
    const picture = index >= end && pictureOf(code, emotes)
    if (!picture) continue
    parts.push(text.slice(end, index), <img class="emote" src={picture} alt={code} title={code} />)
    end = index + code.length
  }
  return [...parts, text.slice(end)]
}

interface Suggestion {
  code: string
  inserted: string
}

export interface Suggestions {
  list: ComponentChildren
  // attributes belong to the field.
  attributes: object
  // update follows the text before the caret.
  update(): void
  // accept inserts the chosen suggestion, and reports whether there was one.
  accept(): boolean
}

export function useSuggestions(
  field: RefObject<HTMLInputElement | null>,
  changed: (text: string) => void,
): Suggestions {
  const { emotes = {} } = useUi().extensions.value
  const t = useTexts()
  const [begun, setBegun] = useState('')
  const [index, setIndex] = useState(0)
  const codes = usePart(() => import('../../ui/emoji-codes'), 'completeCode', begun !== '')

  const start = begun.toLowerCase()
  const ownCodes = Object.keys(emotes).map(name => `:${name}:`)
  const emoji = typeof codes === 'object' && begun ? codes.completeCode(start) : []
  const shown: Suggestion[] = [
    ...ownCodes.filter(code => begun && code.toLowerCase().startsWith(start)).map(code => ({ code, inserted: code })),
    ...emoji.filter(([code]) => !pictureOf(code, emotes)).map(([code, inserted]) => ({ code, inserted })),
  ].slice(0, mostSuggested)

  const update = () => {
    const input = field.current
    setBegun(begunCode.exec(input?.value.slice(0, input.selectionStart ?? 0) ?? '')?.[0] ?? '')
    setIndex(0)
  }
  const insert = (suggestion: Suggestion | undefined) => {
    const input = field.current
    const end = input?.selectionStart ?? 0
    if (!input || !suggestion || !input.value.slice(0, end).endsWith(begun)) return false
    input.setRangeText(`${suggestion.inserted} `, end - begun.length, end, 'end')
    changed(input.value)
    update()
    return true
  }
  const onKeyDown = (event: KeyboardEvent) => {
    if (shown.length === 0 || isComposing(event)) return
    const step = { ArrowDown: 1, ArrowUp: shown.length - 1 }[event.key]
    if (step !== undefined) setIndex((index + step) % shown.length)
    else if (event.key === 'Escape') setBegun('')
    else if (event.key !== 'Tab' || !insert(shown[index])) return
    event.preventDefault()
  }
  const onBlur = () => {
    setBegun('')
  }
  const keepFocus = (event: MouseEvent) => {
    event.preventDefault()
  }

  const isOpen = shown.length > 0
  const list = isOpen && (
    <ul class="live-suggestions" id="suggestions" role="listbox" aria-label={t.emoji} onMouseDown={keepFocus}>
      {shown.map((one, i) => (
        <li key={one.code} id={`suggestion-${i}`} role="option" aria-selected={i === index} onClick={() => insert(one)}>
          <span aria-hidden="true">{withEmotes(one.inserted, emotes)}</span>
          <bdi>{one.code}</bdi>
        </li>
      ))}
    </ul>
  )
  const relation = isOpen && { 'aria-controls': 'suggestions', 'aria-activedescendant': `suggestion-${index}` }
  const attributes = { 'aria-autocomplete': 'list', ...relation, onKeyDown, onBlur }
  return { list, attributes, update, accept: () => insert(shown[index]) }
}
