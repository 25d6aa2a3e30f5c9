// Hermes lacks Intl.PluralRules, so this file has the rules of the built-in languages for whole numbers.

function arabic(count: number): string {
  const rest = count % 100
  if (rest >= 11) return 'many'
  if (rest >= 3) return 'few'
  return ['zero', 'one', 'two'][count] ?? 'other'
}

export function builtInPlural(language: string, count: number): string {
  if (language === 'ar') return arabic(count)
  if (['ja', 'ko', 'zh'].includes(language)) return 'other'
  if (count === 0 && ['fr', 'pt'].includes(language)) return 'one'
  return count === 1 ? 'one' : 'other'
}

/** pluralRule prefers the rules of the runtime, or those of a polyfill that the app has loaded. */
export function pluralRule(language: string): (count: number) => string {
  const rules = typeof Intl.PluralRules === 'function' ? new Intl.PluralRules(language) : undefined
  return count => rules?.select(count) ?? builtInPlural(language, count)
}
