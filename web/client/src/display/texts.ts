// Fills texts that are stored as JSON. docs/build/customize.md describes their form.

type Forms = Partial<Record<string, unknown>>

/** TextRules has the plural forms and the digits of a language. */
export interface TextRules {
  pluralOf: (count: number) => string
  formatNumber: (value: number) => string
}

/** holds checks a condition such as "2=owner". A list stands for its length. */
function holds(condition: string, args: readonly unknown[]): boolean {
  const [, index, wanted] = /^(\d)=(.*)/.exec(condition) ?? []
  const value = args[Number(index)] as string | number | string[] | undefined
  return wanted === String(Array.isArray(value) ? value.length : (value ?? ''))
}

/** fillText selects the form of a text for its arguments, and inserts them. It returns undefined if no form fits, or if that form is empty. */
export function fillText(text: unknown, args: readonly unknown[], rules: TextRules): string | undefined {
  let comma = ', '
  let and: string | undefined
  while (text && typeof text === 'object') {
    const forms = text as Forms
    if (typeof forms.comma === 'string') comma = forms.comma
    if (typeof forms.and === 'string') and = forms.and
    const condition = Object.keys(forms).find(key => holds(key, args))
    text = forms[condition ?? rules.pluralOf(args.find(arg => typeof arg === 'number') ?? NaN)]
    if (text === '' || text === undefined || text === null) text = forms.other // Tools for translators export missing texts as "".
  }
  const insert = (_: string, index: string) => {
    const value = args[Number(index)] as string | number | string[] | undefined
    if (typeof value === 'number') return rules.formatNumber(value)
    if (!Array.isArray(value)) return value ?? ''
    return [value.slice(0, -1).join(comma), ...value.slice(-1)].filter(Boolean).join(and ?? comma)
  }
  return typeof text === 'string' && text ? text.replace(/\{(\d)\}/g, insert) : undefined
}

// A phone number has at least seven digits, in groups with spaces, hyphens or brackets.
const phoneNumber = /(\+?(?:\(\+?\p{Nd}+\) ?)?\p{Nd}(?:[ \u00a0-]?(?:\(\p{Nd}+\) ?)?\p{Nd}){6,})/gu
const rightToLeftLetter = /[\u0590-\u08ff]/

/** splitAtPhoneNumbers returns the pieces of a text. Those at odd indexes are phone numbers. */
export const splitAtPhoneNumbers = (text: string): string[] => text.split(phoneNumber)

/**
 * orderPhoneNumbers surrounds phone numbers with invisible marks, so that their groups run from left to right.
 * It changes only a text that has right-to-left letters, or that stands in such a layout.
 */
export function orderPhoneNumbers(text: string, isRightToLeft = false): string {
  if (!isRightToLeft && !rightToLeftLetter.test(text)) return text
  return text.replace(phoneNumber, '\u2066\u202d$1\u202c\u2069') // Arabic digits need an override inside the isolate.
}
