// The emoji data of all pages. The builds of the support pages load it from /lib/parts/emoji.js.
export { default as english } from 'emojibase-data/en/data.json?forms'
export { default as korean } from 'emojibase-data/ko/data.json?words'
