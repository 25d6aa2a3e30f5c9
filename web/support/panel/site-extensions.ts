// The panel's side of lib/widget.ts.
import type { Card, Extensions, PlainMessage } from '../../ui/extensions'
import type { ExtensionCall, ExtensionOffer } from '../loader/messages'

// extensionsOf returns functions that call those of the site through a port.
export function extensionsOf(json: string, site: MessagePort): Extensions {
  const { texts, renderers, actions } = JSON.parse(json) as ExtensionOffer
  const render = (message: PlainMessage) =>
    new Promise<Card | undefined>(resolve => {
      const { port1, port2 } = new MessageChannel()
      port1.onmessage = ({ data }: MessageEvent<Card | undefined>) => {
        port1.close()
        resolve(data)
      }
      site.postMessage({ message } satisfies ExtensionCall, [port2])
    })
  return {
    texts,
    renderers: Object.fromEntries(renderers.map(type => [type, render])),
    viewerTypes: renderers, // Besides the visitor, only the desk's agents and backend write in a conversation.
    actions: actions.map((offered, action) => ({
      ...offered,
      run: message => {
        site.postMessage({ action, message } satisfies ExtensionCall)
      },
    })),
  }
}
