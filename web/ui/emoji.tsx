// A small choice of emoji, for reactions and for the text field. The keyboards of systems have all others.
import type { Overlay } from './overlay'

const common = '👍 ❤ 😂 😮 😢 🙏 🎉 👏 😊 😍 🥰 😘 😎 🤔 😅 😭 😡 😴 🥳 🤗 🙂 😉 😋 😇 🙄 😬 🤯 🥺 👀 👌 ✌ 🤞 💪 🙌 👋 🤝 ✅ ❌ ❓ ❗ 🔥 ⭐ ✨ 💯 💡 💬 ☕ 🍺 🍜 🎂 🌸 🌈 ☀ 🌙 🐶 🐱 🚀 💻 📎 📅 ⏰'.split(' ')
  .map(emoji => /^\p{Emoji_Presentation}/u.test(emoji) ? emoji : `${emoji}\ufe0f`) // drawn in colour

export function showEmoji({ showPopup, closePopup }: Overlay, button: Element, label: string, chosen: (emoji: string) => void): void {
  showPopup(button, label, () => (
    <div class="emoji-grid">
      {common.map(emoji => (
        <button type="button" key={emoji} onClick={() => { closePopup(); chosen(emoji) }}>{emoji}</button>
      ))}
    </div>
  ))
}
