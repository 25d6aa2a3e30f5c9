// parseAddress returns an address as a URL, or undefined if it is none. URL.canParse and URL.parse need iOS 17 and 18.
export function parseAddress(address: string, base?: string): URL | undefined {
  try {
    return base === undefined ? new URL(address) : new URL(address, base)
  } catch {
    return undefined
  }
}
