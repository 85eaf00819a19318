
export{n as playSound}from"./sounds-DYjE8phs.js";