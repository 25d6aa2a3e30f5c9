import { registerRootComponent } from 'expo'
import { App } from './src/root'

registerRootComponent(App)
