// Checks of values that come from outside: payloads, and what is read from storage.

export type Check = (value: unknown) => boolean

export const isText: Check = value => typeof value === 'string'
export const isBoolean: Check = value => typeof value === 'boolean'
export const isNumber: Check = value => Number.isFinite(value)
export const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0
export const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null && !Array.isArray(value)

export const is = (wanted: unknown): Check => value => value === wanted
export const oneOf = (...allowed: unknown[]): Check => value => allowed.includes(value)
export const maybe = (check: Check): Check => value => value === undefined || check(value)
export const either = (...checks: Check[]): Check => value => checks.some(check => check(value))
export const listOf = (check: Check): Check => value => Array.isArray(value) && value.every(check)
export const mapOf = (check: Check): Check => value => isObject(value) && Object.values(value).every(check)

/** shape checks some fields of an object. Others may be there too, since newer brokers add fields. */
export function shape(fields: Record<string, Check>): Check {
  const checks = Object.entries(fields)
  return value => isObject(value) && checks.every(([name, check]) => check(value[name]))
}

/** fromJSON returns undefined for a text that is not JSON. */
export function fromJSON(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
