
export{n as playSound}from"./sounds-wnDBIYMV.js";