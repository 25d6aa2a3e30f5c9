import type { Signal } from '@preact/signals'
import { Icon, IconButton } from './icons'

export function SearchField({ label, words, t }: { label: string; words: Signal<string>; t: { search: string; clear: string } }) {
  return (
    <div class="search-field">
      <Icon name="search" />
      <input
        type="search" aria-label={label} placeholder={t.search} value={words.value} autocomplete="off"
        onInput={event => { words.value = event.currentTarget.value }}
        onKeyDown={event => { if (event.key === 'Escape' && !event.isComposing) words.value = '' }}
      />
      {words.value && <IconButton icon="close" label={t.clear} onClick={() => { words.value = '' }} />}
    </div>
  )
}
