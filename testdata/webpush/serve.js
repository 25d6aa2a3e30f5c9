// Runs web-push-testing on loopback: node serve.js PORT. Its own command and startServer listen on all addresses.
import model from 'web-push-testing/src/PushApiModel.js'
import Server from 'web-push-testing/src/server.js'

const port = Number(process.argv[2])
const api = new model.PushApiModel()
const server = new Server(api, port)
api.notifyUrl = `http://127.0.0.1:${port}/notify/`
server.setRequestHandlers()
server._app.listen(port, '127.0.0.1')
