
export{n as playSound}from"./sounds-DI5yYKjj.js";