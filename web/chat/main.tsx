import { render } from 'preact'
import { App } from './app'
import { resume } from './session'
import '../ui/styles/base.css'
import './styles/page.css'
import '../ui/styles/feed.css'

resume()
render(<App />, document.body)
