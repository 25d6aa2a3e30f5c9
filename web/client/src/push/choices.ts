// The private setting madang.push, in the form of the node and in that of the library.

import { isNumber, isObject, isText, oneOf, shape } from '../shape.js'
import type { Push, PushChoices, Settings } from '../types/index.js'

export type ChoiceChange = Parameters<Push['choose']>[0]

const key = 'madang.push'

const fields = [
  { name: 'pausedUntil', stored: 'paused_until', check: isNumber },
  { name: 'quiet', stored: 'quiet', check: shape({ from: isText, to: isText, zone: isText }) },
  { name: 'lang', stored: 'lang', check: isText },
  { name: 'content', stored: 'content', check: oneOf('text', 'sender', 'none') },
] as const

function storedIn({ values }: Settings): Record<string, unknown> {
  const stored: unknown = values[key]
  return isObject(stored) ? stored : {}
}

export function readChoices(settings: Settings): PushChoices {
  const values = storedIn(settings)
  const valid = fields.filter(({ stored, check }) => check(values[stored]))
  return Object.fromEntries(valid.map(({ name, stored }) => [name, values[stored]]))
}

/** writeChoices keeps the choices that the change does not name, also those of a newer node. */
export async function writeChoices(settings: Settings, change: ChoiceChange): Promise<void> {
  await settings.load()
  const values = { ...storedIn(settings) }
  for (const { name, stored } of fields) {
    if (change[name] !== undefined) values[stored] = change[name] ?? undefined
  }
  await settings.set({ [key]: values })
}
