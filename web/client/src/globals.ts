/** browser has the globals that exist in browsers, but not in Node. React Native has a window without listeners. */
export const browser = globalThis as {
  readonly location?: Location
  readonly document?: Document
  readonly indexedDB?: IDBFactory
  readonly navigator?: Partial<Navigator>
  readonly window?: Partial<Window>
}

/** randomID also works on pages without https, which have no crypto.randomUUID. */
export function randomID(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16))
  return Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('')
}
