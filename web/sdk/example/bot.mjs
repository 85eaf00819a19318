// A bot that answers direct messages and mentions in encrypted spaces.
//
//     sotto ctl bots create Echo --owner alice@example.org --key-file bot.pem
//     SOTTO_URL=https://meet.example.org node bot.mjs BOT-ID bot.pem
import { readFileSync } from 'node:fs'
import { connectBot, isBot } from '@sotto-edge/sdk'

const [id = '', keyFile = 'bot.pem'] = process.argv.slice(2)
const client = await connectBot({ server: process.env.SOTTO_URL ?? 'https://localhost:8443', id, key: readFileSync(keyFile, 'utf8') })

client.on('message', (space, { sender, content }, isNew) => {
  if (isNew && content?.text && !isBot(sender)) client.send(space, { text: `You said: ${content.text}` }).catch(console.error)
})
client.on('close', () => {
  console.error('the bot was deleted, or its key was replaced')
  process.exitCode = 1
})
console.log('connected')
