// parseAddress returns the URL, or undefined for an invalid address. URL.canParse would need iOS 17.
export function parseAddress(address: string, base?: string): URL | undefined {
  try {
    return base === undefined ? new URL(address) : new URL(address, base)
  } catch {
    return undefined
  }
}
