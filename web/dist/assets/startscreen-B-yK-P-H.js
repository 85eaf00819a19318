
export{r as StartScreen}from"./startscreen-C-n4aN21.js";