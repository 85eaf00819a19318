
export{n as playSound}from"./sounds-DVdI3zT6.js";