// MQTT.js comes as one file that contains other packages, so Vite's list of licences misses them. This plugin adds them.
import { appendFileSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import type { Plugin } from 'vite'
import { source } from './app-files.ts'

// The licence of @jspm/core covers its polyfills, except for these parts of buffer.
const polyfills = ['base64-js', 'ieee754']

/** bundledPackages reads the comments of the unminified build, which name each source file. */
function bundledPackages(): string[] {
  const bundle = readFileSync(source('node_modules/mqtt/dist/mqtt.js'), 'utf8')
  const names = bundle.match(/(?<=\/\/ \S*node_modules\/)(@[\w.-]+\/)?[\w.-]+/g)
  if (!names) throw new Error('mqtt/dist/mqtt.js names no packages; adapt scripts/mqtt-licenses.ts to its new form')
  return [...new Set([...names, ...polyfills])].sort()
}

/** licenseOf prefers scripts/licenses, which has the texts of the packages that npm does not install with MQTT.js. */
function licenseOf(name: string): string {
  const folder = [source(`scripts/licenses/${name}`), source(`node_modules/${name}`)].find(path => existsSync(path))
  const file = folder && readdirSync(folder).find(entry => /^licen[sc]e/i.test(entry))
  if (!file) throw new Error(`MQTT.js contains ${name}; copy its licence to web/scripts/licenses/${name}/LICENSE`)
  return readFileSync(`${folder}/${file}`, 'utf8').trim()
}

export const mqttLicenses: Plugin = {
  name: 'mqtt-licenses',
  writeBundle({ dir = 'dist' }) {
    const sections = bundledPackages().map(name => `\n## ${name} (inside mqtt)\n\n${licenseOf(name)}\n`)
    appendFileSync(`${dir}/licenses.md`, sections.join(''))
  },
}
