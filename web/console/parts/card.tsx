// The boxes and labels of which all screens consist.
import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect } from 'preact/hooks'
import { Icon, type IconName } from '../../ui/icons'
import { useTexts } from '../context'
import type { Poll } from '../poll'
import { explain } from '../texts'

export type Tone = 'plain' | 'good' | 'warn' | 'bad'

// Head is the top of a screen. It also sets the title of the tab.
export function Head({ title, about, back, picture, children }: {
  title: string; about?: ComponentChildren; back?: [address: string, label: string]; picture?: ComponentChildren; children?: ComponentChildren
}) {
  useLayoutEffect(() => { document.title = `${title} · Madang` }, [title])
  return (
    <div class="head">
      {back && <a class="back" href={back[0]}><Icon name="back" />{back[1]}</a>}
      <div class="head-name">
        {picture}
        <div>
          <h1>{title}</h1>
          {about && <p class="head-about">{about}</p>}
        </div>
      </div>
      {children && <div class="actions">{children}</div>}
    </div>
  )
}

export function Card({ title, tools, children }: { title: string; tools?: ComponentChildren; children: ComponentChildren }) {
  const id = useId()
  return (
    <section class="card" aria-labelledby={id}>
      <div class="card-head">
        <h2 id={id}>{title}</h2>
        {tools}
      </div>
      {children}
    </section>
  )
}

export function Badge({ tone = 'plain', children }: { tone?: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>
}

export function Empty({ icon, title, hint }: { icon: IconName; title: string; hint?: string }) {
  return (
    <div class="empty">
      <Icon name={icon} />
      <p class="strong">{title}</p>
      {hint && <p class="hint">{hint}</p>}
    </div>
  )
}

export function Action({ label, isDangerous, onClick }: { label: string; isDangerous?: boolean; onClick: () => void }) {
  return <button type="button" class={isDangerous ? 'button button-danger' : 'button'} onClick={onClick}>{label}</button>
}

// Loaded shows the data of a poll, or that it loads, or why it failed. Stale data is marked.
export function Loaded<T>({ poll, children }: { poll: Poll<T>; children: (data: T) => ComponentChildren }) {
  const t = useTexts()
  const data = poll.data.value
  const error = poll.error.value
  if (data !== undefined) return <div class={poll.isStale.value ? 'loaded stale' : 'loaded'}>{children(data)}</div>
  if (error !== undefined) return <p class="problem inset" role="alert">{explain(error, t)}</p>
  return <div class="skeleton" role="status" aria-label={t.loading}><span /><span /><span /></div>
}

// Silent names the nodes whose rows are missing from a list.
export function Silent({ nodes }: { nodes: readonly string[] | undefined }) {
  const t = useTexts()
  return nodes?.length ? <p class="notice inset"><Icon name="alert" />{t.silent(nodes.join(', '))}</p> : null
}
