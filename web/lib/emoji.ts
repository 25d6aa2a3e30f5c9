// The emoji data of all pages.
export { default as english } from 'emojibase-data/en/data.json?forms'
export { default as korean } from 'emojibase-data/ko/data.json?words'
