
export{r as StartScreen}from"./startscreen-CrPXnca9.js";