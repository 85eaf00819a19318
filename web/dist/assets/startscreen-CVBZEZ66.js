
export{r as StartScreen}from"./startscreen-DGG5neZb.js";