
export{n as playSound}from"./sounds-ZpkS3PH0.js";