const userName = /^[a-z0-9._@-]{1,60}$/

export const isGuestId = (id: string): boolean => id.startsWith('guest~')

// userFor returns a user name for any name of a person, always the same one. Names like 김하나 contain letters that user names
// cannot have.
export function userFor(name: string): string {
  const plain = name.trim().toLowerCase().replace(/\s+/g, '.')
  if (userName.test(plain)) return plain
  let hash = 0xcbf29ce484222325n
  for (const byte of new TextEncoder().encode(plain.normalize())) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n)
  return `u-${hash.toString(36)}`
}
