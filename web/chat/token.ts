const changingClaims = ['exp', 'iat', 'nbf', 'jti']

// identityOf returns a text that is equal for two JWTs that differ only in their times. It does not check the token.
export function identityOf(token: string): string {
  try {
    const payload = atob(token.split('.')[1]?.replaceAll('-', '+').replaceAll('_', '/') ?? '')
    const claims = Object.entries(JSON.parse(payload) as object)
    return JSON.stringify(claims.filter(([name]) => !changingClaims.includes(name)))
  } catch {
    return `token:${token}`
  }
}
