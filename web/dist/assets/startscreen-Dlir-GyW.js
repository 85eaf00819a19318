
export{r as StartScreen}from"./startscreen-BzPbipZv.js";