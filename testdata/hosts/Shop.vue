<!-- A shop in Vue. Its chat is in a drawer, and it lists each shortcut that has fired. docs/build/vue.md has the imported files. -->
<script setup>
import { reactive, ref } from 'vue'
import Chat from './Chat.vue'
import Lobby from './Lobby.vue'
import { connect } from '@madang/chat'
import { login, url } from './login.js'

const isOpen = ref(false)
const shortcuts = ref('')
const store = reactive({ chat: location.search === '?lobby' ? connect({ url, login }) : null, files: [] })
window.store = store

document.addEventListener('keydown', (event) => {
  if (event.key === 'Escape') isOpen.value = false
  if (!['g', 'F2'].includes(event.key) || event.target.matches('input, textarea')) return
  event.preventDefault()
  shortcuts.value += event.key
})
</script>

<template>
  <Lobby v-if="store.chat" :chat="store.chat" />
  <template v-else>
    <output>{{ shortcuts }}</output>
    <button @click="isOpen = true">Open the chat</button>
    <aside :style="{ visibility: isOpen ? 'visible' : 'hidden' }">
      <Chat />
      <button @click="isOpen = false">Close the chat</button>
    </aside>
  </template>
</template>
