// Only Jest uses this file. It cannot run import(), so a plugin replaces that with require.
const importAsRequire = ({ template }) => ({
  visitor: {
    CallExpression(path) {
      if (path.node.callee.type !== 'Import') return
      path.replaceWith(template.expression.ast`Promise.resolve().then(() => require(${path.node.arguments[0]}))`)
    },
  },
})

module.exports = { presets: ['babel-preset-expo'], plugins: [importAsRequire] }
