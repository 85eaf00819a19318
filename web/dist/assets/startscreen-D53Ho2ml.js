
export{r as StartScreen}from"./startscreen-B1xWPLuI.js";