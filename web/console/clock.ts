// The node's time. The console has no MQTT connection, so it reads the header Date of its own page.
const tolerance = 5000 // The header has whole seconds, and is on its way for some of these ms.
let offset = 0

export const nodeTime = (): number => Date.now() + offset

// readNodeTime keeps the last estimate if the node does not respond in time.
export async function readNodeTime(): Promise<void> {
  const options = { method: 'HEAD', cache: 'no-store', signal: AbortSignal.timeout(tolerance) } as const
  const response = await fetch(location.pathname, options).catch(() => undefined)
  const time = Date.parse(response?.headers.get('Date') ?? '')
  if (Math.abs(time - nodeTime()) > tolerance) offset = time - Date.now()
}
