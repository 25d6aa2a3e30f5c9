import { Webhook, WebhookVerificationError } from 'standardwebhooks'
import { ChatError } from '../problem.js'
import type { WebhookEvent } from './events.js'

/** WebhookHeaders are the headers of a request, as node:http or the Fetch API has them. */
export type WebhookHeaders = { get(name: string): string | null } | Record<string, string | string[] | undefined>

/**
 * readWebhook checks the signature and the age of a request from the broker, and returns its event. It throws a ChatError
 * with the code "unauthenticated" if the check fails. The body must be exactly the text or the bytes that arrived.
 */
export function readWebhook(secret: string | undefined, body: string | Uint8Array, headers: WebhookHeaders): WebhookEvent {
  if (typeof body !== 'string' && !ArrayBuffer.isView(body)) {
    throw new TypeError('The body of a webhook must be its text or its bytes. Read it before a JSON parser does.')
  }
  const signed = {
    'webhook-id': headerOf(headers, 'webhook-id'),
    'webhook-timestamp': headerOf(headers, 'webhook-timestamp'),
    'webhook-signature': headerOf(headers, 'webhook-signature'),
  }
  const verifier = verifierOf(secret)
  try {
    const event = verifier.verify(body, signed) as WebhookEvent
    return { ...event, id: signed['webhook-id'] }
  } catch (error) {
    if (!(error instanceof WebhookVerificationError)) throw error
    throw new ChatError('unauthenticated', `The webhook was refused: ${error.message}. Check the secret and the clock.`)
  }
}

function verifierOf(secret: string | undefined): Webhook {
  if (!secret) throw new TypeError('secret is missing. Pass a line of the secret_file, which madang init --webhook prints as MADANG_WEBHOOK_SECRET.')
  try {
    return new Webhook(secret)
  } catch {
    throw new TypeError('The secret of a webhook must be one line of its secret_file: whsec_ and base64.')
  }
}

function headerOf(headers: WebhookHeaders, name: string): string {
  const value = typeof headers.get === 'function' ? headers.get(name) : (headers as Record<string, unknown>)[name]
  return typeof value === 'string' ? value : ''
}
