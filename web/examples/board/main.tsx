// The status board: a delivery company watches its riders and orders in one private room.
import { render } from 'preact'
import { App } from './app'
import { resume } from './session'
import { t } from './texts'
import '../../ui/styles/base.css'
import './style.css'

document.documentElement.lang = t.code
document.title = t.title
resume()
render(<App />, document.body)
