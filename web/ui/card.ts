// Draws the result of an app's renderer. Its values come from a writer, so none becomes markup.
import type { Card } from './extensions'

function element<Name extends keyof HTMLElementTagNameMap>(name: Name, ...children: (Node | string)[]) {
  const made = document.createElement(name)
  made.append(...children)
  return made
}

const text = (value: string | number) => element('bdi', String(value))

export function drawCard({ title, text: body, fields = {}, links = {} }: Card): Node {
  const card = element('div')
  card.className = 'own-card'
  if (title) card.append(element('b', text(title)))
  if (body) card.append(element('p', text(body)))
  const rows = Object.entries(fields).flatMap(([label, value]) => [
    element('dt', text(label)),
    element('dd', text(value)),
  ])
  if (rows.length > 0) card.append(element('dl', ...rows))
  for (const [label, href] of Object.entries(links)) {
    const link = { href, className: 'button', target: '_blank', rel: 'noopener noreferrer' }
    if (/^https?:\/\//i.test(href)) card.append(Object.assign(element('a', label), link))
  }
  return card
}
