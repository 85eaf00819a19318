
export{n as playSound}from"./sounds-D34HYBA6.js";