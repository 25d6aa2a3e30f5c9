// digestOf returns the start of a file's SHA-256. It detects a damaged or replaced file, and is no signature.
export async function digestOf(content: Blob | Response): Promise<string> {
  const hash = await crypto.subtle.digest('SHA-256', await content.arrayBuffer())
  return new DataView(hash).getUint32(0).toString(36)
}
