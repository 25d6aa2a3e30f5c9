// The sample takes both packages from this repository. An app that installs them needs no Metro config.
const { join, sep } = require('node:path')
const { getDefaultConfig } = require('expo/metro-config')

const config = getDefaultConfig(__dirname)
const library = join(__dirname, '../../web/client')

config.watchFolders = [join(__dirname, '..'), library]
config.resolver.resolveRequest = (context, name, platform) => {
  // Metro names a lazy bundle by its path from mobile/. The address loses the ".." of the library's paths.
  if (name.startsWith('./web/client/')) return context.resolveRequest(context, `.${name}`, platform)
  // From the library's directory, Metro would find a second React in web/node_modules.
  const leavesLibrary = context.originModulePath.startsWith(library + sep) && !name.startsWith('.')
  return context.resolveRequest(leavesLibrary ? { ...context, originModulePath: join(__dirname, 'index.ts') } : context, name, platform)
}
config.cacheVersion = process.env.EXPO_PUBLIC_MADANG_URL ?? '' // the compiled files contain the address

module.exports = config
