// Signs the tokens of users with the secret that the backend shares with the broker.
import { ChatError } from '../problem.js'
import type { Login } from '../types/index.js'

export interface TokenOptions {
  /** The content of auth.jwt.hmac_secret_file. `madang init --app` prints it as MADANG_SECRET. */
  secret: string | undefined
  /** The user's id in your app: up to 60 of A-Z a-z 0-9 . _ : @ | = -, or an integer. Other users see it. */
  user: string | number | bigint
  name?: string | null | undefined
  /** The address of the avatar. */
  picture?: string | null | undefined
  /** A rank in your app, as a whole number. Each message of the user records it. */
  level?: number | null | undefined
  /** Default: the broker's default namespace. */
  namespace?: string | undefined
  /** The lifetime of the token in seconds. Default: one hour. */
  ttl?: number | undefined
}

/** Crypto is the part of node:crypto that signs. */
interface Crypto {
  createHmac(hash: 'sha256', key: string): { update(text: string): { digest(encoding: 'base64url'): string } }
}

const shortestSecret = 32 // bytes
const userID = /^(?!-$)[\w.:@|=-]{1,60}$/
const namespaceName = /^[\w.:-]{1,60}$/

/** createToken signs a user's token without a request. The function login of a page can return the result as it is. */
export function createToken({ secret, user, name, picture, level, namespace, ttl = 3600 }: TokenOptions): Login {
  const key = keyOf(secret)
  const id = idOf(user)
  if (namespace !== undefined && !matches(namespaceName, namespace)) {
    throw new ChatError('bad_payload', 'namespace must be 1 to 60 of A-Z a-z 0-9 . _ : -')
  }
  if (!Number.isSafeInteger(ttl) || ttl < 1) {
    throw new ChatError('bad_payload', 'ttl must be a whole number of seconds, at least 1.')
  }
  if (!Number.isSafeInteger(level ?? 0)) throw new ChatError('bad_payload', 'level must be a whole number.')

  const iat = Math.floor(Date.now() / 1000)
  const claims = {
    sub: namespace === undefined ? id : `${namespace}/${id}`,
    name: name ?? undefined,
    picture: picture ?? undefined,
    level: level ?? undefined,
    iat,
    exp: iat + ttl,
  }
  const signed = `${encode({ alg: 'HS256', typ: 'JWT' })}.${encode(claims)}`
  const signature = loadCrypto().createHmac('sha256', key).update(signed).digest('base64url')
  return { user: claims.sub, token: `${signed}.${signature}`, expires_at: claims.exp * 1000 }
}

function matches(pattern: RegExp, value: unknown): value is string {
  return typeof value === 'string' && pattern.test(value)
}

/** keyOf removes one line break from the end of a secret, as the broker does. */
function keyOf(secret: unknown): string {
  const key = typeof secret === 'string' ? secret.replace(/\r?\n?$/, '') : ''
  if (new TextEncoder().encode(key).length >= shortestSecret) return key
  throw new ChatError(
    'bad_payload',
    `secret ${secret ? `must be a text of at least ${shortestSecret} bytes` : 'is missing'}. ` +
      'Pass the content of auth.jwt.hmac_secret_file, which madang init --app prints as MADANG_SECRET.',
  )
}

/** idOf refuses an id that the broker would replace with its hash, since calls of the backend could not name that user. */
function idOf(user: unknown): string {
  const id = typeof user === 'bigint' || Number.isSafeInteger(user) ? String(user) : user
  if (matches(userID, id)) return id
  const shown = typeof user === 'string' ? JSON.stringify(user.slice(0, 80)) : String(user)
  throw new ChatError(
    'bad_payload',
    `user must be an integer or 1 to 60 of A-Z a-z 0-9 . _ : @ | = -, and is ${shown}. Pass the id of the account.`,
  )
}

function encode(value: object): string {
  const bytes = Array.from(new TextEncoder().encode(JSON.stringify(value)), byte => String.fromCharCode(byte))
  return btoa(bytes.join('')).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

/** loadCrypto returns node:crypto. An import would break the other functions of this entry in runtimes without it. */
function loadCrypto(): Crypto {
  const runtime = globalThis as { process?: { getBuiltinModule?: (name: string) => unknown } }
  const crypto = runtime.process?.getBuiltinModule?.('node:crypto')
  if (crypto) return crypto as Crypto
  throw new ChatError('unsupported', 'createToken needs Node 26 or later. Call it in your backend, never in a page.')
}
