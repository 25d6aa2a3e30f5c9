// The texts of the shared parts in the language of the reader.
import { computed, signal } from '@preact/signals'
import { keep, kept } from '../memory'
import { en, type Texts } from './en'
import { ko } from './ko'

const language = signal(kept('language') ?? (navigator.language.startsWith('ko') ? 'ko' : 'en'))

export const texts = computed<Texts>(() => language.value === 'ko' ? ko : en)

export function setLanguage(code: string): void {
  keep('language', code)
  language.value = code
}

// explain returns the reason of a failure for the reader. The broker's own text is English and names details.
export function explain(err: unknown): string {
  const { code, title, message } = err as { code?: string; title?: string; message?: string }
  return texts.value.problem[!code || code === 'offline' ? 'no_answer' : code] ?? title ?? message ?? String(err)
}
