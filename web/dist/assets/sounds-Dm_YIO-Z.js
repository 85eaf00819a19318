
export{n as playSound}from"./sounds-BXkawfxq.js";