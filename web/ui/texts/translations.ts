// Loads each built-in translation at its first use. All chats of a page share them.
import { keepTrying, loadPart } from '@madang/chat/parts'
import { signal, type Signal } from '@preact/signals'
import type { Translations } from '.'
import type { OwnTexts } from './own'

const patience = 3000 // After so many ms the chat shows English until the translation arrives.

const files = new Map<string, () => Promise<{ default: OwnTexts }>>([
  ['ar', () => loadPart(() => import('@madang/chat/texts/ar.json'), 'default')],
  ['de', () => loadPart(() => import('@madang/chat/texts/de.json'), 'default')],
  ['es', () => loadPart(() => import('@madang/chat/texts/es.json'), 'default')],
  ['fr', () => loadPart(() => import('@madang/chat/texts/fr.json'), 'default')],
  ['ja', () => loadPart(() => import('@madang/chat/texts/ja.json'), 'default')],
  ['ko', () => loadPart(() => import('@madang/chat/texts/ko.json'), 'default')],
  ['pt', () => loadPart(() => import('@madang/chat/texts/pt.json'), 'default')],
  ['zh', () => loadPart(() => import('@madang/chat/texts/zh.json'), 'default')],
])

type State = Signal<ReturnType<Translations>>

const states = new Map<string, State>()

function load(file: () => Promise<{ default: OwnTexts }>): State {
  const state: State = signal('loading')
  const stopWaiting = () => {
    if (state.peek() === 'loading') state.value = 'late'
  }
  setTimeout(stopWaiting, patience)
  keepTrying(file, loaded => (state.value = loaded.default), stopWaiting)
  return state
}

export const hasTranslation = (code: string): boolean => files.has(code)

export const allTranslations: Translations = code => {
  const file = files.get(code)
  if (file && !states.has(code)) states.set(code, load(file))
  return states.get(code)?.value
}
