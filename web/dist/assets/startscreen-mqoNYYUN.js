
export{r as StartScreen}from"./startscreen-B4PB_9tj.js";