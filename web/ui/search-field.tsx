import type { Signal } from '@preact/signals'
import { takeEscape } from './escape'
import { Icon, IconButton } from './icons'

export function SearchField({ label, words, t }: { label: string; words: Signal<string>; t: { search: string; clear: string } }) {
  const press = (event: KeyboardEvent) => {
    if (words.value && takeEscape(event)) words.value = ''
  }
  return (
    <div class="search-field">
      <Icon name="search" />
      <input
        type="search" aria-label={label} placeholder={t.search} value={words.value} autocomplete="off"
        onInput={event => { words.value = event.currentTarget.value }}
        onKeyDown={press}
      />
      {words.value && <IconButton icon="close" label={t.clear} onClick={() => { words.value = '' }} />}
    </div>
  )
}
