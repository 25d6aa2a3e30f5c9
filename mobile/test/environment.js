// React Native's environment of Jest, and what a test needs from outside its sandbox to reach a real node.
const ReactNativeEnvironment = require('@react-native/jest-preset/jest/react-native-env')

module.exports = class extends ReactNativeEnvironment {
  async setup() {
    await super.setup()
    const { start } = await import('../../web/test/madang.mjs')
    const golden = await import('../../web/test/golden/fixtures.mjs')
    const { png } = await import('../../web/test/files.mjs')
    const recording = await import('../../web/test/story.mjs')
    this.global.outside = { start, golden, recording, png, fetch, WebSocket: require('ws') }
  }
}
