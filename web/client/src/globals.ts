/** browser has the globals that exist in browsers, but not in Node. */
export const browser = globalThis as {
  readonly location?: Location
  readonly document?: Document
  readonly window?: Window
}
