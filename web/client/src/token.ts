import type { Login } from './types/index.js'

/** claimsOf returns undefined if the text is no JWT. It does not check the token. */
export function claimsOf(token: string): Map<string, unknown> | undefined {
  try {
    const payload = atob(token.split('.')[1]?.replaceAll('-', '+').replaceAll('_', '/') ?? '')
    return new Map(Object.entries(JSON.parse(payload) as object))
  } catch {
    return undefined
  }
}

/** subjectOf returns the user that a JWT names, or an empty text. */
export function subjectOf(token: string): string {
  const subject = claimsOf(token)?.get('sub')
  return typeof subject === 'string' ? subject : ''
}

/** ownerOf prefers the token's user. An app may take the name from its page, and the token from a newer cookie. */
export function ownerOf({ user, token }: Partial<Login> & Pick<Login, 'token'>): string {
  return subjectOf(token) || (user ?? '')
}
