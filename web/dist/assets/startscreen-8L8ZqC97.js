
export{r as StartScreen}from"./startscreen-DDiiiWqH.js";