import type { Calls } from './calls.js'

/**
 * listAll returns the items of a list that comes in pages. items is the key of a page that has them, from the parameter
 * where the next page begins.
 */
export async function* listAll<T>(calls: Calls, method: string, params: object, items: string, from: string, read: (page: any[]) => T[]): AsyncGenerator<T> {
  for (let next: unknown, more = true; more;) {
    const page = await calls.read<Record<string, unknown>>(method, { ...params, [from]: next })
    yield* read(page[items] as any[])
    next = page['next']
    more = page['more'] as boolean
  }
}
