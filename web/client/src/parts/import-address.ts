// Metro refuses an import of a variable, so package.json leaves this module out in React Native.

export function importAddress(url: string): Promise<object> {
  return import(/* @vite-ignore */ /* webpackIgnore: true */ /* @metro-ignore */ url) as Promise<object>
}
