import { claimsOf } from '@madang/chat/login'

export { claimsOf, subjectOf } from '@madang/chat/login'

const changingClaims = ['exp', 'iat', 'nbf', 'jti']

// identityOf returns a text that is equal for two JWTs that differ only in their times.
export function identityOf(token: string): string {
  const claims = claimsOf(token)
  return claims ? JSON.stringify([...claims].filter(([name]) => !changingClaims.includes(name))) : `token:${token}`
}
