// The emoji picker: search, categories, skin tones and the emoji that were last used in this browser.
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useTexts, useUi } from './context'
import type { Drafts } from './drafts'
import { allEmoji, emojiOf, searchEmoji, type Emoji } from './emoji-data'
import { commonEmoji, withoutSelectors } from './emoji-text'
import { isComposing } from './escape'
import { hasTouch } from './focus'
import { keep, kept } from './memory'

// group is the number in emojibase-data.
const categories = [
  { name: 'recent', icon: '🕘', group: undefined },
  { name: 'smileys', icon: '😀', group: 0 },
  { name: 'people', icon: '👋', group: 1 },
  { name: 'nature', icon: '🐻', group: 3 },
  { name: 'food', icon: '🍔', group: 4 },
  { name: 'travel', icon: '🚗', group: 5 },
  { name: 'activities', icon: '⚽', group: 6 },
  { name: 'objects', icon: '💡', group: 7 },
  { name: 'symbols', icon: '🔣', group: 8 },
  { name: 'flags', icon: '🏁', group: 9 },
] as const

const hands = ['✋', '✋🏻', '✋🏼', '✋🏽', '✋🏾', '✋🏿']
const mostFound = 200

// recentEmoji returns the last used emoji, filled up with common ones.
function recentEmoji(drafts: Drafts): Emoji[] {
  const texts = [...drafts.emoji.split(' '), ...commonEmoji]
  return [...new Set(texts.flatMap(text => emojiOf(text) ?? []))].slice(0, commonEmoji.length)
}

function remember(drafts: Drafts, emoji: Emoji): void {
  const others = recentEmoji(drafts).filter(other => other !== emoji)
  drafts.emoji = [emoji, ...others].map(({ text }) => withoutSelectors(text)).join(' ')
}

export function EmojiPicker({ choose }: { choose: (emoji: string) => void }) {
  const t = useTexts()
  const { drafts } = useUi()
  const box = useRef<HTMLDivElement>(null)
  const [query, setQuery] = useState('')
  const [category, setCategory] = useState<typeof categories[number]>(categories[0])
  const [tone, setTone] = useState(() => Number(kept('emoji-tone')) % hands.length || 0)
  useLayoutEffect(() => { // a phone's keyboard would cover the emoji
    box.current?.querySelector<HTMLElement>(hasTouch ? '.picker-tabs button' : 'input')?.focus()
  }, [])

  const isSearch = query.trim() !== ''
  const inCategory = () => category.group === undefined ? recentEmoji(drafts) : allEmoji.filter(({ group }) => group === category.group)
  const shown = isSearch ? searchEmoji(query).slice(0, mostFound) : inCategory()
  const title = isSearch ? t.picker.results : t.picker.categories[category.name]
  const toned = (emoji: Emoji) => emoji.tones[tone - 1] ?? emoji.text
  const pick = (emoji: Emoji) => {
    remember(drafts, emoji)
    choose(toned(emoji))
  }
  const pressInSearch = (event: KeyboardEvent) => {
    const [first] = shown
    if (isComposing(event) || !first || !['Enter', 'ArrowDown'].includes(event.key)) return
    event.preventDefault()
    event.stopPropagation()
    if (event.key === 'Enter' && isSearch) pick(first)
    else box.current?.querySelector<HTMLElement>('.emoji-grid button')?.focus()
  }
  const nextTone = () => {
    const next = (tone + 1) % hands.length
    keep('emoji-tone', String(next))
    setTone(next)
  }
  const open = (chosen: typeof category) => {
    setQuery('')
    setCategory(chosen)
  }
  return (
    <div class="picker" ref={box}>
      <div class="picker-search">
        <input
          type="search" value={query} aria-label={t.picker.search} placeholder={t.picker.search} autocomplete="off"
          onInput={event => { setQuery(event.currentTarget.value) }} onKeyDown={pressInSearch}
        />
        <button type="button" aria-label={t.picker.tone} title={t.picker.tone} onClick={nextTone}>{hands[tone]}</button>
      </div>
      <div class="picker-tabs">
        {categories.map(other => (
          <button
            type="button" key={other.name} aria-label={t.picker.categories[other.name]} title={t.picker.categories[other.name]}
            aria-pressed={!isSearch && other === category} onClick={() => { open(other) }}
          >{other.icon}</button>
        ))}
      </div>
      <p class="hint" role="status">{shown.length ? title : t.picker.nothing}</p>
      <div class="emoji-grid" key={isSearch ? query : category} role="group" aria-label={title}>
        {shown.map((emoji, i) => (
          <button type="button" key={emoji.text} title={t.code === 'ko' ? emoji.ko : emoji.en} tabIndex={i ? -1 : 0} onClick={() => { pick(emoji) }}>
            {toned(emoji)}
          </button>
        ))}
      </div>
    </div>
  )
}
