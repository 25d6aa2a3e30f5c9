// MQTT.js as a file of its own, which pages without a build step can import too.
export { default } from 'mqtt'
export * from 'mqtt'
