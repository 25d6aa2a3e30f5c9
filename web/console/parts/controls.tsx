// Controls that select what a list shows.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Icon } from '../../ui/icons'
import { useTexts } from '../context'
import { changed, type Route } from '../route'

// Tabs sets one value of the address. The first choice is the default.
export function Tabs<Choice extends string>({ route, name, label, choices, chosen, titles }: {
  route: Route; name: string; label: string; choices: readonly Choice[]; chosen: Choice; titles: Record<Choice, string>
}) {
  return (
    <nav class="tabs" aria-label={label}>
      {choices.map((choice, index) => (
        <a key={choice} href={changed(route, { [name]: index > 0 ? choice : '' })} aria-current={choice === chosen}>{titles[choice]}</a>
      ))}
    </nav>
  )
}

const typingPause = 250

// Search puts its text into the address as q, when the user pauses.
export function Search({ route, label, onEnter }: { route: Route; label: string; onEnter?: (text: string) => void }) {
  const field = useRef<HTMLInputElement>(null)
  const timer = useRef(0)
  const typed = useRef('')
  const text = route.query['q'] ?? ''
  useLayoutEffect(() => {
    if (field.current && text !== typed.current) field.current.value = typed.current = text // the address was changed from outside
  }, [text])
  useEffect(() => {
    const cancel = () => { clearTimeout(timer.current) }
    if (onEnter) field.current?.focus({ preventScroll: true })
    addEventListener('hashchange', cancel)
    return () => {
      removeEventListener('hashchange', cancel)
      cancel()
    }
  }, [])

  const read = () => field.current?.value.trim() ?? ''
  const search = () => {
    typed.current = read()
    location.replace(changed(route, { q: typed.current }))
  }
  const searchSoon = () => {
    clearTimeout(timer.current)
    timer.current = window.setTimeout(search, typingPause)
  }
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    clearTimeout(timer.current)
    if (onEnter && read()) onEnter(read())
    else search()
  }
  return (
    <form class="search" role="search" onSubmit={submit}>
      <Icon name="search" />
      <input ref={field} type="search" aria-label={label} placeholder={label} maxLength={100} autocapitalize="off" spellcheck={false} onInput={searchSoon} />
    </form>
  )
}

export interface Pages<Cursor> {
  cursor: Cursor | undefined // of the page that is shown
  forward: (cursor: Cursor) => void
  back: (() => void) | undefined
}

// usePages remembers the way through the pages of a list. It returns to the first page when the selection changes.
export function usePages<Cursor>(selection = ''): Pages<Cursor> {
  const [way, setWay] = useState({ selection, cursors: [] as Cursor[] })
  const cursors = way.selection === selection ? way.cursors : []
  return {
    cursor: cursors.at(-1),
    forward: cursor => { if (cursor !== cursors.at(-1)) setWay({ selection, cursors: [...cursors, cursor] }) },
    back: cursors.length > 0 ? () => { setWay({ selection, cursors: cursors.slice(0, -1) }) } : undefined,
  }
}

export function Pager<Cursor>({ pages, page: { more, next } }: { pages: Pages<Cursor>; page: { more: boolean; next?: Cursor } }) {
  const t = useTexts()
  const forward = more && next !== undefined ? () => { pages.forward(next) } : undefined
  if (!pages.back && !forward) return null
  return (
    <div class="pager actions">
      <button type="button" class="button" disabled={!pages.back} onClick={pages.back}>{t.previous}</button>
      <button type="button" class="button" disabled={!forward} onClick={forward}>{t.next}</button>
    </div>
  )
}
