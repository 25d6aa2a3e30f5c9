interface ScriptURL { toString(): string }
interface TrustedTypes { createPolicy(name: string, rules: { createScriptURL(): string }): { createScriptURL(input: string): ScriptURL } }

// workerAddress returns the address of the page's service worker. Call it once, at the start: the content policy allows
// one Trusted Types policy, and this one yields only that address.
export function workerAddress(): string | ScriptURL {
  const worker = './worker.js'
  const policy = (window as { trustedTypes?: TrustedTypes }).trustedTypes?.createPolicy('madang-worker', { createScriptURL: () => worker })
  return policy?.createScriptURL(worker) ?? worker
}
