// The library as a file, for pages without a build step.
export * from '@madang/chat'
