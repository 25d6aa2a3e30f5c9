// The emoji and comparisons that need no data set.
export const commonEmoji =
  '👍 ❤️ 😂 😮 😢 🙏 🎉 👏 😊 😍 🥰 😎 🤔 😅 😭 😡 🥳 👀 👌 💪 🙌 👋 ✅ ❌ 🔥 ✨ 💯 💡 ☕ 🎂 🚀 ⏰ 🙂 😉 🥺 😴 🤝 ⭐ 🍺 🌸'.split(
    ' ',
  )

// Keyboards, data sets and the broker differ in where they put variation selectors.
export const withoutSelectors = (emoji: string): string => emoji.replaceAll('\ufe0f', '')
export const isSameEmoji = (one: string, other: string): boolean => withoutSelectors(one) === withoutSelectors(other)
