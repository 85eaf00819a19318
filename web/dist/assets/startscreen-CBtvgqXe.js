
export{r as StartScreen}from"./startscreen-B_6FVzDf.js";