// Gives the support widget of a page its own texts, message types and actions. The functions stay in the page, and the
// panel's frame calls them by messages. This is no part of the loader, which every visitor of a site downloads.
import type { ExtensionCall, ExtensionOffer } from '../support/loader/messages'
import type { Extensions } from '../ui/extensions'

const { origin } = new URL(import.meta.url)
let extensions: Extensions | undefined
let panel: Window | null | undefined

function offer(): void {
  if (!extensions || !panel) return
  const { texts, renderers = {}, actions = [] } = extensions
  const { port1, port2 } = new MessageChannel()
  port1.onmessage = async ({ data: { action, message }, ports: [answer] }: MessageEvent<ExtensionCall>) => {
    if (action === undefined) answer?.postMessage(await renderers[message.type]?.(message))
    else await actions[action]?.run(message)
  }
  const offered: ExtensionOffer = { texts, renderers: Object.keys(renderers), actions }
  panel.postMessage({ extensions: JSON.stringify(offered) }, origin, [port2]) // JSON leaves the functions out
}

addEventListener('message', event => {
  if (event.origin !== origin || event.source === panel) return
  findPanel()
  if (event.source === panel) offer()
})

function findPanel(): void {
  const frames = [...document.body.children].map(child => child.shadowRoot?.querySelector('iframe'))
  panel = frames.find(frame => frame?.src.startsWith(`${origin}/`))?.contentWindow
}

// configure replaces the extensions. It works before and after the loader has run.
export function configure(given: Extensions): void {
  extensions = given
  findPanel()
  offer()
  panel = undefined // a frame that still loads has missed the offer, and gets another with its first message
}
