// The library as a file, for pages without a build step.
export * from '@madang/chat'

// The chat page of release 0.4.0 imports this name. During an upgrade it may get this file from a newer node.
export const O = <T>(load: () => T): T => load()
