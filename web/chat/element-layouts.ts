// Both layouts as one part. An app's bundler would put what two parts share into a file that Firefox cannot load again.
export { ElementApp } from './element'
export { LiveApp } from './live/element'
